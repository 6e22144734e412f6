noinst_LIBRARIES += replica/http/libhttp.a
if HAVE_HTTP
replica_http_libhttp_a_SOURCES = \
	%D%/http.c %D%/http.h \
	%D%/http_answer.c \
	%D%/http_front.c %D%/http_front.h \
	%D%/http_impl.h \
	%D%/http_lines.c \
	%D%/http_listen.c %D%/http_listen.h \
	%D%/http_request.c
else
replica_http_libhttp_a_SOURCES = %D%/http_absent.c %D%/http.h
endif
