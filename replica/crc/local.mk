noinst_HEADERS = %D%/crc.h
