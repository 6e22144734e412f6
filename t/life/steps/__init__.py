"""What an operator does: one function for each task.

A step gets the life and its own dice.  It finds all members serving with this zkfsd, and leaves
them so; Life.check() follows it.  A step does only what the manuals say, and whether it can be
drawn must not depend on timing.

A new step changes what the seeds draw.  Run t4400-life.sh with TEST_LONG=1 and -v: it names a few
seeds that cover everything, for the script's short form.
"""
from . import backups, crashes, members, mistakes, programs, restores  # noqa: F401
from .step import BEGINNINGS, STEPS, draw  # noqa: F401
