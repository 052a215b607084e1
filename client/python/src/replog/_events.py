"""Parses server-sent events as a node writes them, each with one line of data."""

from collections.abc import Iterator

EVENTS_TYPE = "text/event-stream"


class EventParser:
    """Takes the parts of one response."""

    def __init__(self) -> None:
        self._rest = b""
        self._fields: dict[bytes, bytes] = {}

    def parse(self, part: bytes) -> Iterator[tuple[bytes, bytes]]:
        """Yields the type and the data of an event only after its empty line, so never one that was cut."""
        *lines, self._rest = (self._rest + part).split(b"\n")
        for line in lines:
            if line.strip():
                field, _, value = line.partition(b":")
                self._fields[field] = value.strip()
            else:
                fields, self._fields = self._fields, {}
                if b"event" in fields and b"data" in fields:
                    yield fields[b"event"], fields[b"data"]
