#ifndef CLI_CONFIG_VALUES_H
#define CLI_CONFIG_VALUES_H

#include "src/cli/config_file.h"

/*
 * Prepares the values of a file for use, and warns about likely mistakes. Returns 0 or -EINVAL.
 *
 * In a file with zkcli.server, quotes are removed except from passwords, paths become relative to
 * the file, and a wrong boolean is an error. Any other file means what it means to a Java client.
 */
int config_values_prepare(struct config_file *file, struct error *ret_error);

#endif
