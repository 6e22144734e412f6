"""How steps are registered and drawn."""
from operator import attrgetter
from typing import Callable, NamedTuple

from ..server import ZKFSD, Program

BEGINNINGS = []
STEPS = []


class Step(NamedTuple):
    function: Callable
    weight: float
    is_possible: Callable
    program: Program

    @property
    def name(self):
        return self.function.__name__.replace("_", " ")


def step(weight, when=lambda life: True, needs=ZKFSD, among=STEPS):
    """Registers a step: how often it is drawn, when it can be, and which program it needs."""
    def register(function):
        among.append(Step(function, weight, when, needs))
        return function
    return register


def draw(life, dice, choices):
    possible = sorted((step for step in choices if step.is_possible(life)), key=attrgetter("name"))
    return dice.choices(possible, [step.weight for step in possible])[0]


def is_standalone(life):
    return life.ensemble.is_standalone


def is_ensemble(life):
    return not life.ensemble.is_standalone
