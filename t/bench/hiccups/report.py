"""The report shows the means of each row's trials, and marks where the build is worse."""
import statistics
from datetime import datetime, timezone
from typing import Any

Outcome = dict[str, Any]
Means = dict[str, float]
BASELINES = ["1.1.0", "1.0.0", "apache"]
COUNTS = ["clients", "disconnected", "expired", "stranded", "failed", "elections"]
PAUSES = ["pause_s", "median_pause_s"]


def means_of(outcomes: list[Outcome]) -> Means:
    return {key: statistics.mean(each[key] for each in outcomes) for key in COUNTS + PAUSES}


def harm(means: Means) -> Means:
    """A stranded client has been without its session for longer than any timeout."""
    return {"disconnected": means["disconnected"], "failed": means["failed"],
            "expired": means["expired"] + means["stranded"]}


def excesses(build: Means, baseline: Means, judges_pauses: bool) -> list[str]:
    keys = [key for key, count in harm(build).items() if count > harm(baseline)[key]]
    if judges_pauses:
        # The longest pause includes a client's wait of up to a second before it reconnects.
        keys += [key for key, margin_s in zip(PAUSES, (1, 0.2))
                 if build[key] > 1.2 * baseline[key] + margin_s]
    return keys


def without(names: list[str], outcome: Outcome) -> Outcome:
    """Leave out the disconnections and failed requests of these clients, but not their expiries."""
    def count(what: str) -> int:
        return sum(any(each.split()[1] == what for each in incidents)
                   for name, incidents in outcome["hurt"].items() if name not in names)

    return dict(outcome, disconnected=count("disconnected"), failed=count("failed"))


def leases_explain(build: list[Outcome], baseline: list[Outcome]) -> bool:
    """Compare each pair of trials without the clients that the build's leases disconnected."""
    ours = [without(each["lapsed"], each) for each in build]
    theirs = [without(each["lapsed"], other) for each in build for other in baseline]
    return not excesses(means_of(ours), means_of(theirs), False)


def verdicts(trials: dict[str, list[Outcome]], means: dict[str, Means], label: str) -> list[str]:
    found = []
    for name in BASELINES:
        if name not in means or means[name]["clients"] != means[label]["clients"]:
            found.append(f"not compared with {name}")
        elif keys := excesses(means[label], means[name], name == BASELINES[0]):
            is_excused = name != BASELINES[0] and leases_explain(trials[label], trials[name])
            mark = "LEASES cost more than on" if is_excused else "WORSE than"
            found.append(f"{mark} {name}: {', '.join(keys)}")
    return found


def print_details(outcome: Outcome) -> None:
    began = datetime.fromtimestamp(outcome["began"], timezone.utc).time().isoformat("milliseconds")
    members = ", ".join(f"{role} {number}" for role, number in outcome["members"].items())
    print(f"    seconds after {began} UTC; {members}; logs: {outcome.get('logs', 'not kept')}")
    for name, incidents in sorted(outcome["hurt"].items()):
        print(f"      {name}: {'; '.join(incidents)}")


def print_row(row: str, outcomes: list[Outcome], label: str, verbosity: int) -> bool:
    """Return whether the build is worse than a baseline."""
    trials: dict[str, list[Outcome]] = {name: [] for name in [label, *BASELINES]}
    for outcome in outcomes:
        if "error" in outcome:
            print(f"{row:24} {outcome['server']:8} NOT TRIED: {outcome['error']}")
        else:
            trials.setdefault(outcome["server"], []).append(outcome)
    means = {name: means_of(each) for name, each in trials.items() if each}
    marks = "; ".join(verdicts(trials, means, label)) if label in means else ""
    for name, mean in means.items():
        cells = [f"{round(mean[key], 1):{len(key)}g}" for key in COUNTS]
        cells += [f"{mean[key]:{len(key)}.2f}" for key in PAUSES]
        cells += [marks] if marks and name == label else []
        print(f"{row:24} {name:8} {len(trials[name]):4}", *cells)
        if verbosity >= (1 if name == label else 2):
            for outcome in trials[name]:
                print_details(outcome)
    return "WORSE" in marks


def print_table(rows: list[str], outcomes: list[Outcome], label: str, verbosity: int) -> list[str]:
    """Return the rows in which the build is worse than a baseline."""
    print(f"{'row':24} {'server':8} runs", *COUNTS, *PAUSES)
    worse = []
    for row in rows:
        if of_row := [each for each in outcomes if each["row"] == row]:
            if print_row(row, of_row, label, verbosity):
                worse.append(row)
            print()
    if worse:
        print(f"{label} is worse in these rows: {','.join(worse)}")
    return worse
