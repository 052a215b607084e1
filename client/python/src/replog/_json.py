"""Converts values to JSON and back, so that no value silently changes or harms another one."""

import json
import re
from collections.abc import Callable
from typing import Any

from ._errors import describe

Encoder = Callable[[Any], object]
ToJson = Callable[[object], bytes]

UNDECODABLE = "undecodable"
"""The member in which a page has the cause, if Python cannot decode its `messages`."""

_ENCODER = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(",", ":"))
_DECODER = json.JSONDecoder()
_SCALARS = frozenset({str, int, float, bool, type(None)})
_STRING_OR_BRACKET = re.compile(rb'"[^"\\]*(?:\\.[^"\\]*)*"|[\[\]{}]')


def to_json(value: object) -> bytes:
    """Writes half a surrogate pair as an escape, because UTF-8 cannot encode it."""
    return _ENCODER.encode(value).encode(errors="backslashreplace")


def value_encoder(encoder: Encoder | None) -> ToJson:
    """Returns a function that converts a user's value, and refuses a dict whose keys are not distinct in JSON."""
    default = encoder or _refuse
    encode = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(",", ":"), default=default).encode
    check = json.JSONDecoder(object_pairs_hook=_require_distinct_keys).decode

    def convert(value: object) -> bytes:
        text = encode(value)
        try:
            is_plain = _has_only_text_keys(value)
        except RecursionError:  # the json module can go deeper
            is_plain = False
        if not is_plain:
            check(text)
        try:
            return text.encode()
        except UnicodeEncodeError:  # two halves of a surrogate pair may become another key of the same dict
            data = text.encode(errors="backslashreplace")
            check(data.decode())
            return data

    return convert


def decode(data: bytes) -> tuple[Any, str | None]:
    """Returns the value, or why Python cannot decode it: a number is too long, or it is nested too deeply.

    Raises ValueError if the data is no JSON.
    """
    try:
        return _DECODER.decode(data.decode("utf-8", "surrogatepass")), None
    except (json.JSONDecodeError, UnicodeDecodeError):
        raise
    except (ValueError, RecursionError) as error:
        return None, f"Python cannot decode a value: {describe(error)}"


def decode_pages(data: bytes, depth: int) -> Any:
    """Decodes a response whose pages lie in `depth` brackets. A bad value spoils only its page."""
    whole, cause = decode(data)
    if not cause:
        return whole
    messages: list[tuple[Any, str | None]] = []
    parts, copied, level, member, start = [], 0, 0, b"", 0
    for token in _STRING_OR_BRACKET.finditer(data):
        if token[0] in b"[{":
            level += 1
            start = token.start() if level == depth + 1 else start
        elif token[0] not in b"]}":
            member = token[0] if level == depth else member
        elif (level := level - 1) == depth and member == b'"messages"':
            parts += [data[copied:start], b"%d" % len(messages)]  # the index stands for the array
            messages.append(decode(data[start : token.end()]))
            copied = token.end()
    if level:
        raise json.JSONDecodeError("the data has no end", "", 0)

    def restore(page: dict[str, Any]) -> dict[str, Any]:
        if "messages" in page:
            page["messages"], page[UNDECODABLE] = messages[page["messages"]]
        return page

    return json.loads(b"".join([*parts, data[copied:]]), object_hook=restore)


def _has_only_text_keys(value: Any) -> bool:
    """May also return False for a value with other types than those of JSON."""
    if type(value) is dict:
        for key, member in value.items():
            if type(key) is not str or not (type(member) in _SCALARS or _has_only_text_keys(member)):
                return False
        return True
    return all(map(_has_only_text_keys, value)) if type(value) is list else type(value) in _SCALARS


def _refuse(value: object) -> object:
    raise TypeError(
        f"Object of type {type(value).__name__} is not JSON serializable;"
        " convert it, or give the client an encoder, such as Client(encoder=str)"
    )


def _require_distinct_keys(members: list[tuple[str, object]]) -> None:
    seen = set()
    for key, _ in members:
        if key in seen:
            raise ValueError(f"two keys of a dict become the same JSON key {key!r}, so one value would be lost")
        seen.add(key)
