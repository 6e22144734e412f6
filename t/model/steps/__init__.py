"""The steps. Each module is a theme, and a seed gives each theme a weight.

A step is a function of the world and of plain values, so that it can be printed and replayed:

    @step(3, lambda pick: (pick.path(FILE), pick.value()))
    def set_data(world, path, value):

3 is its weight, and the lambda chooses its arguments with a Picker (pick.py). Shrinking runs steps
in other states than they were chosen for, so a step begins with require() for what it needs.
"""
from . import (absences, checks, clients, descriptors, handovers, locks, outages,  # noqa: F401
               paths, publishing, races, storms, undo)
