"""Parses server-sent events as a node writes them, each with one line of data."""

from collections.abc import Iterator

from ._errors import ReplogError

EVENTS_TYPE = "text/event-stream"
_MAX_LINE = 1 << 20


class EventParser:
    """Takes the parts of one response."""

    def __init__(self) -> None:
        self._rest = b""
        self._fields: dict[bytes, bytes] = {}

    def parse(self, part: bytes) -> Iterator[tuple[bytes, bytes]]:
        """Yields the type and the data of an event only after its empty line, so never one that was cut."""
        *lines, self._rest = (self._rest + part).split(b"\n")
        if len(self._rest) > _MAX_LINE:
            raise ReplogError("the watch has got a line of more than 1 MiB, which no node sends")
        for line in lines:
            if line.strip():
                field, _, value = line.partition(b":")
                if field in (b"event", b"data"):
                    self._fields[field] = value.strip()
            else:
                fields, self._fields = self._fields, {}
                if b"event" in fields and b"data" in fields:
                    yield fields[b"event"], fields[b"data"]
