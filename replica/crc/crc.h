#ifndef REPLICA_CRC_CRC_H
#define REPLICA_CRC_CRC_H

#include <libdeflate.h>
#include <stddef.h>
#include <stdint.h>

#ifdef HAVE_ISAL
#include <isa-l/crc.h>
#endif

/*
 * The CRC-32 of gzip and Java, which the digest and all stored checksums use. A server computes it
 * three times over each value: for the digest, the log and history. With AVX-512, ISA-L is three
 * times as fast as libdeflate 1.14 for long inputs, and a little slower for short ones.
 */
enum { CRC_LONG_SIZE_MIN = 256 };

/* Continue crc, which is 0 at the beginning, over size more bytes. */
static inline uint32_t crc_add(uint32_t crc, const void *data, size_t size)
{
#ifdef HAVE_ISAL
	if (size >= CRC_LONG_SIZE_MIN)
		return crc32_gzip_refl(crc, data, size);
#endif
	return size > 0 ? libdeflate_crc32(crc, data, size) : crc;
}

#endif
