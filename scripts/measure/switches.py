"""Finds the conditions in a C file, and wraps each in a switch (switch.h).

The parser knows only brackets and the operators that bind no tighter than &&. It skips macro
definitions, assertions and the simulators' deliberate faults.
"""
import re
from collections import Counter
from typing import Iterator, NamedTuple

TOKEN = re.compile(r"""
    (?P<skipped> /\*.*?\*/ | //[^\n]* | ^\#(?:\\\n|[^\n])* )
    | "(?:\\.|[^"\\])*" | '(?:\\.|[^'\\])*' | \w+ | && | \|\| | <<= | >>= | [=!<>]= | \S
""", re.VERBOSE | re.DOTALL | re.MULTILINE)

# An expression ends at these tokens. An operator such as += is two tokens here.
SEPARATORS = {";", ",", "=", "<<=", ">>=", "?", ":", "return"}
SKIPPED_CALLS = {"ASSERT", "_Static_assert"}


class Node(NamedTuple):
    """A token, or an opening bracket with all that it encloses."""
    token: str
    start: int
    end: int
    children: list["Node"]


class Place(NamedTuple):
    """A condition, and the value that disables it."""
    start: int
    end: int
    value: bool


class Switch(NamedTuple):
    file: str
    line: int
    setting: str  # CONDITION_OFF has this value to disable the condition.
    name: str  # It is unique in the file, and stays the same when other functions change.


def parse(tokens: Iterator[re.Match[str]]) -> tuple[list[Node], int]:
    """Returns the nodes up to the closing bracket, and the offset after it."""
    nodes: list[Node] = []
    for match in tokens:
        if match[0] in (")", "]", "}"):
            return nodes, match.end()
        if not match["skipped"]:
            children, end = parse(tokens) if match[0] in ("(", "[", "{") else ([], match.end())
            nodes.append(Node(match[0], match.start(), end, children))
    return nodes, 0


def split(nodes: list[Node], separators: set[str]) -> list[tuple[list[Node], str]]:
    """Returns each part with the separator that follows it."""
    parts = []
    start = 0
    for index, node in enumerate(nodes):
        if node.token in separators:
            parts.append((nodes[start:index], node.token))
            start = index + 1
    return parts + [(nodes[start:], "")]


def is_mutation(nodes: list[Node]) -> bool:
    """Returns whether the expression is constant unless a simulator injects a fault."""
    if len(nodes) == 1:
        return is_mutation(nodes[0].children)
    tokens = " ".join(node.token for node in nodes)
    return tokens == "! MUTATES (" or (
        "||" not in tokens and re.search(r"(^|&& )MUTATES", tokens) is not None)


def find_in_expression(nodes: list[Node], values: set[bool]) -> Iterator[Place]:
    """Yields the expression itself with each of the values, and the conditions within it."""
    if not nodes or is_mutation(nodes):
        return
    for operator, neutral in (("||", False), ("&&", True)):
        operands = split(nodes, {operator})
        if len(operands) > 1:
            for operand, _ in operands:
                yield from find_in_expression(operand, {neutral})
            values = values - {neutral}  # That value would disable all operands at once.
            break
    else:
        for before, node in zip(["", *(node.token for node in nodes)], nodes):
            if before not in SKIPPED_CALLS:
                yield from find_in_brackets(node.children, before == "if")
    for value in values:
        yield Place(nodes[0].start, nodes[-1].end, value)


def find_in_brackets(nodes: list[Node], is_if: bool) -> Iterator[Place]:
    parts = split(nodes, SEPARATORS)
    if is_if and len(parts) > 1:
        yield from (Place(nodes[0].start, nodes[-1].end, value) for value in (False, True))
    for part, separator in parts:
        is_choice = separator == "?" or (is_if and len(parts) == 1)
        yield from find_in_expression(part, {False, True} if is_choice else set())


def find_in_file(text: str) -> Iterator[tuple[str, Place]]:
    """Yields each condition with the name of its function, the outer conditions first."""
    nodes, _ = parse(TOKEN.finditer(text))
    for name, parameters, body in zip(nodes, nodes[1:], nodes[2:]):
        if parameters.token == "(" and body.token == "{":
            for place in sorted(find_in_brackets(body.children, False),
                                key=lambda place: (place.start, -place.end, place.value)):
                yield name.token, place


def add_switches(file: str, text: str) -> tuple[str, list[Switch]]:
    """Returns the new text of the file, whose lines keep their numbers, and its switches."""
    characters = list(text)
    switches = []
    names: Counter[str] = Counter()
    places = list(enumerate(find_in_file(text)))
    labels = [f"{function}: {' '.join(text[start:end].split())} => {str(value).lower()}"
              for _, (function, (start, end, value)) in places]
    for (index, (_, (start, _, _))), name in zip(places, labels):
        names[name] += 1
        # If an equal condition comes or goes, no other one may inherit its result.
        if labels.count(name) > 1:
            name += f" ({names[name]} of {labels.count(name)})"
        switches.append(Switch(file, text.count("\n", 0, start) + 1, f"{file}#{index}", name))
    for index, (_, (start, end, value)) in reversed(places):
        characters[start] = f"condition_switch({index}, {int(value)}, ({characters[start]}"
        characters[end - 1] += "))"
    head = (f'#define CONDITION_FILE "{file}"\n#define CONDITION_COUNT {len(switches)}\n'
            '#include "scripts/measure/switch.h"\n#line 1\n')
    return head + "".join(characters), switches
