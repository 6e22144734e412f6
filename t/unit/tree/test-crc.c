/* Both libraries must give the stored checksum, so they are compared with its definition. */
#include "replica/crc/crc.h"

#include "src/base/prng.h"
#include "t/unit/lib/cmocka.h"

enum { DATA_SIZE = 16 * CRC_LONG_SIZE_MIN, OFFSET_COUNT = 64 };

static uint32_t add_byte(uint32_t crc, uint8_t byte)
{
	crc = ~crc ^ byte;
	for (int bit = 0; bit < 8; bit++)
		crc = crc >> 1 ^ (crc & 1 ? 0xedb88320 : 0);
	return ~crc;
}

static void it_gives_the_standard_check_value(void **state)
{
	assert_int_equal(crc_add(0, "123456789", 9), 0xcbf43926);
}

static void no_bytes_leave_it_unchanged(void **state)
{
	assert_int_equal(crc_add(0x12345678, NULL, 0), 0x12345678);
}

static void it_continues_at_every_size_and_alignment(void **state)
{
	static uint8_t data[OFFSET_COUNT + DATA_SIZE];
	struct prng prng;

	prng_init(&prng, 1);
	for (size_t i = 0; i < sizeof(data); i++)
		data[i] = (uint8_t)prng_next(&prng);
	for (size_t offset = 0; offset < OFFSET_COUNT; offset++) {
		uint32_t first = (uint32_t)prng_next(&prng);
		uint32_t expected = first;

		for (size_t size = 0; size < DATA_SIZE; size++) {
			assert_int_equal(crc_add(first, data + offset, size), expected);
			expected = add_byte(expected, data[offset + size]);
		}
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(it_gives_the_standard_check_value),
		cmocka_unit_test(no_bytes_leave_it_unchanged),
		cmocka_unit_test(it_continues_at_every_size_and_alignment),
	};

	return cmocka_run_group_tests_name("crc", tests, NULL, NULL);
}
