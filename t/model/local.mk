EXTRA_DIST += \
	%D%/README \
	%D%/acls.py \
	%D%/calls.py \
	%D%/differences.py \
	%D%/expect.py \
	%D%/generate.py \
	%D%/held.py \
	%D%/history.py \
	%D%/isolation.py \
	%D%/judges.py \
	%D%/local.py \
	%D%/lockstep.py \
	%D%/mirror.py \
	%D%/mounts.py \
	%D%/mutate.py \
	%D%/mutations.py \
	%D%/pick.py \
	%D%/play.py \
	%D%/processes.py \
	%D%/relay.py \
	%D%/runs.py \
	%D%/servers.py \
	%D%/setups.py \
	%D%/tools.py \
	%D%/trees.py \
	%D%/wire.py \
	%D%/world.py \
	%D%/znodes.py \
	%D%/steps/__init__.py \
	%D%/steps/absences.py \
	%D%/steps/checks.py \
	%D%/steps/clients.py \
	%D%/steps/descriptors.py \
	%D%/steps/handovers.py \
	%D%/steps/locks.py \
	%D%/steps/outages.py \
	%D%/steps/paths.py \
	%D%/steps/publishing.py \
	%D%/steps/races.py \
	%D%/steps/storms.py \
	%D%/steps/undo.py

# make mutant MUTANT=PATH links a zkfs at PATH in which PATH.c replaces one file of fs/. It needs a
# finished build, and changes nothing in it, because other tests may be running.
.PHONY: mutant
mutant:
	$(COMPILE) -w -fno-lto -c -o '$(MUTANT).o' '$(MUTANT).c'
	$(CCLD) $(AM_CFLAGS) $(CFLAGS) $(common_ldflags) $(NO_LTO_LDFLAGS) $(LDFLAGS) \
		-o '$(MUTANT)' '$(MUTANT).o' $(zkfs_OBJECTS) $(zkfs_LDADD) $(LIBS)

# The same for t/sim/mountsim.
.PHONY: mutant-mountsim
mutant-mountsim:
	$(COMPILE) -w -fno-lto -c -o '$(MUTANT).o' '$(MUTANT).c'
	$(CCLD) $(AM_CFLAGS) $(CFLAGS) $(t_sim_mountsim_LDFLAGS) $(LDFLAGS) \
		-o '$(MUTANT)' '$(MUTANT).o' $(t_sim_mountsim_OBJECTS) $(t_sim_mountsim_LDADD) $(LIBS)
