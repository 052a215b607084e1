"""Programs for a released package keep working. As a script, this prints the list of the installed package."""

import inspect
import unittest
from pathlib import Path

import replog

RELEASED = Path(__file__).parents[3] / "src/test/resources/released"


def facts():
    """Yields what a program can rely on. An addition that breaks no program changes no fact."""
    for name in replog.__all__:
        value = getattr(replog, name)
        if inspect.isclass(value):
            yield from facts_of_class(name, value)
        elif callable(value):
            yield from facts_of_function(name, value)
        else:
            yield f"{name} = {value!r}"


def facts_of_class(name, kind):
    yield from (f"{name} is a {base.__name__}" for base in kind.__mro__ if not base.__name__.startswith("_"))
    if issubclass(kind, Exception):
        yield from (f"{name} has {member}" for member in vars(kind("text")))
    yield from (f"{name} has {member}" for member in getattr(kind, "__dataclass_fields__", ()))
    protocols = "__init__", "__iter__", "__aiter__", "__enter__", "__exit__", "__aenter__", "__aexit__"
    is_made_by_client = name.endswith(("Follower", "Producer"))
    for member, value in inspect.getmembers(kind):
        if member.startswith("_") and member not in protocols or (is_made_by_client and member == "__init__"):
            continue
        if isinstance(value, property):
            yield f"{name} has {member}"
        elif inspect.isfunction(value):
            yield from facts_of_function(f"{name}.{member}", value, is_method=True)


def facts_of_function(name, function, is_method=False):
    parameters = list(inspect.signature(function).parameters.values())[is_method:]
    required = [one.name for one in parameters if one.default is one.empty and one.kind != one.VAR_POSITIONAL]
    inner = inspect.unwrap(function)
    kind = (
        "a coroutine"
        if inspect.iscoroutinefunction(inner)
        else "a generator"
        if inspect.isasyncgenfunction(inner)
        else ""
    )
    yield f"{name} needs ({', '.join(required)})" + (f" and is {kind}" if kind and name.startswith("Async") else "")
    for position, one in enumerate(parameters):
        place = "by name" if one.kind == one.KEYWORD_ONLY else f"at {position}"
        yield f"{name} takes {one.name} {place}" + ("" if one.default is one.empty else f" = {one.default!r}")


class ReleasedApi(unittest.TestCase):
    def test_the_package_has_all_that_a_release_had(self):
        lists, today = list(RELEASED.glob("python-*.txt")), set(facts())
        self.assertTrue(lists)
        for file in lists:
            self.assertEqual([fact for fact in file.read_text().splitlines() if fact not in today], [], file.name)

    def test_each_error_is_a_replog_error(self):
        errors = [getattr(replog, name) for name in replog.__all__ if name.endswith("Error")]
        self.assertEqual([error for error in errors if not issubclass(error, replog.ReplogError)], [])


if __name__ == "__main__":
    print(*facts(), sep="\n")
