"""Compares running systems in many short turns, so that the drift of the machine's speed cancels out."""
import argparse
import os
import statistics
import subprocess
import sys
from collections.abc import Callable, Iterable, Mapping

Figures = dict[str, float]
FEWEST_TURNS = 3  # fewer have no quartiles
WARM_UP_SECONDS = 90
failures: list[str] = []


def parse(parser: argparse.ArgumentParser) -> argparse.Namespace:
    parser.add_argument("--turns", type=int, default=15, help="of each system with each load")
    parser.add_argument("--seconds", type=float, default=1, help="of a turn")
    parser.add_argument("--warm-up", type=float, default=WARM_UP_SECONDS, metavar="SECONDS",
                        help="the limit for each system with each load")
    asked = parser.parse_args()
    if asked.turns < FEWEST_TURNS or min(asked.seconds, asked.warm_up) <= 0:
        parser.error(f"--turns must be at least {FEWEST_TURNS}, and --seconds and --warm-up above 0")
    return asked


def alternate(title: str, runs: Mapping[str, Callable[[], Figures]], turns: int) -> dict[str, list[Figures]]:
    """Calls each run once a turn, in rotating order. A run whose client fails has no result, and the others go on."""
    results: dict[str, list[Figures]] = {name: [] for name in runs}
    os.sync()
    for turn in range(turns):
        names = list(results)
        for name in (names[(turn + i) % len(names)] for i in range(len(names))):
            try:
                figures = runs[name]()
            except subprocess.CalledProcessError as failure:
                failures.append(f"{title}, {name}: the client exited with {failure.returncode}")
                print(failures[-1], file=sys.stderr)
                del results[name]
                continue
            results[name].append(figures)
            print(title, name, *(f"{key}={value:.2f}" for key, value in figures.items()), sep="\t", file=sys.stderr)
    return results


def exit_if_failed() -> None:
    if failures:
        sys.exit("\n".join(["These runs have failed:", *failures]))


def row(*cells: str) -> None:
    print("|", " | ".join(cells), "|", flush=True)


def number(value: float) -> str:
    return f"{value:,.{0 if value >= 100 else 1 if value >= 10 else 2}f}"


def median(turns: list[Figures] | None, figure: str) -> str:
    return number(statistics.median(turn[figure] for turn in turns)) if turns else "failed"


def quartiles(values: Iterable[float]) -> str:
    lower, middle, upper = map(number, statistics.quantiles(values))
    return f"{middle} ({lower} to {upper})"


def ratio(ours: list[Figures] | None, theirs: list[Figures] | None, figure: str) -> str:
    """Returns the median and the quartiles of the ratios within each turn."""
    if not (ours and theirs and all(turn[figure] for turn in theirs)):
        return ""
    return quartiles(a[figure] / b[figure] for a, b in zip(ours, theirs))
