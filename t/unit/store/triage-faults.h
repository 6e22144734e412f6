#ifndef T_UNIT_STORE_TRIAGE_FAULTS_H
#define T_UNIT_STORE_TRIAGE_FAULTS_H

/*
 * The link of test-store-triage wraps read(2) and the steps of a triage, which are the calls to
 * other modules that can fail. Calls within a step do not count. A step fails with -EMFILE.
 */
struct triage_faults {
	const char *unreadable; /* read(2) fails for a file whose name ends with this. */
	int read_errno;

	unsigned failing_step;    /* counted from 1 */
	const char *failing_name; /* or the first call of this function */

	unsigned step_count;
	bool has_failed;
	unsigned steps_after_failure;
};

extern struct triage_faults faults;

#endif
