#include "src/sasl/jaas.h"

#include "src/base/assert.h"
#include "t/fuzz/fuzz.h"

/*
 * The file that has the users of SASL. Claim: a refusal has a sentence and a line, nothing else
 * has one, and what was read is whole.
 */
static void check_section(const struct jaas *jaas, const struct jaas_section *section)
{
	ASSERT(jaas_find(jaas, section->name) == section);
	for (size_t i = 0; i < section->module_count; i++) {
		const struct jaas_module *module = &section->modules[i];

		ASSERT(module->name);
		for (size_t j = 0; j < module->option_count; j++)
			ASSERT(jaas_option(module, module->options[j].key));
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct jaas jaas;
	struct error why;
	int result = jaas_parse(&jaas, (const char *)data, size);

	ASSERT(result <= 0);
	ASSERT((result < 0) == (jaas.error != NULL));
	ASSERT((result < 0) == (jaas.error_line > 0));
	for (size_t i = 0; result == 0 && i < jaas.section_count; i++) {
		(void)jaas_expand(&jaas, jaas.sections[i].name,
				  "-Da=${a} -Db=", &why); /* may fail */
		check_section(&jaas, &jaas.sections[i]);
	}
	jaas_release(&jaas);
	return 0;
}
