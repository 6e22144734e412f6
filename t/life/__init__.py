"""The whole life of an ensemble, on real processes, drawn from a seed.

A seed draws a configuration, one way to begin, and a sequence of steps: what the manuals tell an
operator to do.  Clients write throughout.  After each step every member has to hold exactly what
the model says.

    steps/        what an operator does: one function for each task.  New commands go here
    life.py       one seed: its story, and the checks after each step
    ensemble.py   the members as a whole: their roles, starts and stops
    server.py     one machine: its files, its process, and zkfsd's commands on it
    config.py     the features that a seed draws, as lines of zoo.cfg
    clients.py    the sessions that write and read
    model.py      what the tree must hold
    expect.py     failures, and waiting for a condition
    __main__.py   runs seeds side by side, and reports

t/t4400-life.sh prepares the working directory and runs this package.

The seed alone decides the steps.  Timing decides which server leads and how much the clients
write, so a failure that depends on a race may need several runs.
"""
