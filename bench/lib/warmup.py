"""Warms systems up until their rates stop rising, and reports their cold rates."""
import functools
import statistics
import time
from collections.abc import Callable, Mapping

from .turns import WARM_UP_SECONDS, Figures, alternate, number, row

Load = Callable[[float], float]  # runs for about so many seconds, or for one shorter round, and returns its rate
TURN_SECONDS, FLAT_TURNS, RISE = 3, 3, 1.05
rows: list[list[str]] = []


def is_steady(rates: list[float], most_turns: int) -> bool:
    """The rate must be flat for a third of the limit: beside busy JIT compilers, it rests long before its next rise."""
    flat = max(FLAT_TURNS, most_turns // 3)
    return len(rates) > flat and max(rates[-flat:]) <= RISE * max(rates[:-flat])


def warm_up(loads: Mapping[str, Load], limit: float = WARM_UP_SECONDS) -> None:
    """Runs each load until it is steady, for at most `limit` seconds. The loads take turns, because a new one makes
    the JIT compilers discard code of the others."""
    most_turns = max(FLAT_TURNS + 1, int(limit / TURN_SECONDS))
    seconds = min(TURN_SECONDS, limit / most_turns)

    def turn(load: Load) -> Figures:
        end, rounds = time.monotonic() + seconds, [load(seconds)]
        while time.monotonic() < end:
            rounds.append(load(seconds))
        return {"rate": statistics.median(rounds)}

    rising: dict[str, list[float]] = {name: [] for name in loads}
    while rising:
        results = alternate("warm-up", {name: functools.partial(turn, loads[name]) for name in rising}, 1)
        rising = {name: [*rising[name], turns[0]["rate"]] for name, turns in results.items()}
        for name, rates in list(rising.items()):
            steady = is_steady(rates, most_turns)
            if steady or len(rates) == most_turns:
                rows.append([name, number(rates[0]), number(rates[-1]), f"{len(rates)} of {seconds:.2g} s",
                             "yes" if steady else "NO"])
                del rising[name]


def report_warm_ups() -> None:
    if rows:
        print()
        row("warm-up", "cold: rate of the first turn", "of the last", "turns", "steady")
        row("---", "--:", "--:", "--:", "---")
        for cells in rows:
            row(*cells)
