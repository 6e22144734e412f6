# Connections can't be had without it, so it is a part of their library.
src_io_libio_a_SOURCES += \
	%D%/context.c %D%/context.h \
	%D%/credentials.c %D%/credentials.h \
	%D%/expiry.c %D%/expiry.h \
	%D%/freshness.c %D%/freshness.h \
	%D%/jks.c %D%/jks.h \
	%D%/name.c %D%/name.h \
	%D%/pipe.c %D%/pipe.h \
	%D%/pkcs12.c %D%/pkcs12.h \
	%D%/responders.c %D%/responders.h \
	%D%/revocation.c %D%/revocation.h \
	%D%/stamp.c %D%/stamp.h \
	%D%/suites.c %D%/suites.h \
	%D%/tls.c %D%/tls.h
