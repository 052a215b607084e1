"""Keeps the repetitions of a message from storing it twice, also if the master has forgotten its key."""

import json
import time
from typing import Any, Literal

from ._cluster import Cluster
from ._errors import OutcomeUnknownError, ReplogError, describe, is_from_node
from ._json import to_json
from ._request import Request, Stopwatch

_PAUSE = 0.1


class Repetitions:
    """A master that loses its role names the message's entry in its 504. From then on, `expectedSequence` lets only a
    log without that entry take the message, until another entry is committed in its place.
    """

    def __init__(self, cluster: Cluster, members: dict[str, Any]) -> None:
        self._cluster = cluster
        self._members = members
        self._entries: set[tuple[int, int]] = set()  # the sequence and the epoch of those that may be in the log
        self._expected = 0

    async def send(self, request: Request) -> tuple[int, int]:
        """Returns the status and the sequence. The client's patience ends the loop."""
        request.body_after = self._body_after
        while True:
            request.body = self._body()
            try:
                return await self._cluster.send(request, lambda one: (one.status_code, int(one.json()["sequence"])))
            except OutcomeUnknownError as error:
                if error.status != 412 or "nextSequence" not in error.problem or not self._entries:
                    raise
                following = error.problem["nextSequence"]
            for sequence, epoch in sorted(self._entries):
                fate = await self._fate(sequence, epoch, request.until) if sequence < following else None
                if fate == "stored":
                    return 201, sequence
                if fate == "replaced":
                    self._entries.remove((sequence, epoch))
            self._expected = min([following, *(sequence for sequence, _ in self._entries)])
            if self._expected < following:
                await self._cluster.transport.pause(min(time.monotonic() + _PAUSE, request.until))

    def _body(self) -> bytes:
        return to_json({**self._members, "expectedSequence": self._expected} if self._entries else self._members)

    def _body_after(self, request: Request, error: ReplogError) -> bytes:
        if error.status == 504 and is_from_node(error.problem) and {"sequence", "epoch"} <= error.problem.keys():
            if (entry := (error.problem["sequence"], error.problem["epoch"])) not in self._entries:
                self._entries.add(entry)
                request.doubt = Stopwatch()  # the repetitions no longer depend on the key
            self._expected = min(self._entries)[0]
        return self._body()

    async def _fate(self, sequence: int, epoch: int, end: float) -> Literal["stored", "replaced"] | None:
        """Returns None while the sequence is not committed. Raises if its entry leaves the outcome open."""
        query: dict[str, str | int] = {"from": sequence, "limit": 1, "concern": "linearizable", "show": "entries"}
        request = Request("GET", "/messages", query, {"Accept": "application/x-ndjson"}, until=end)
        text = f"the outcome is unknown: the master has forgotten the key, and entry {sequence} may be the message"
        try:
            entry = await self._cluster.send(request, lambda one: dict(json.loads(one.content.strip() or "{}")))
        except Exception as error:  # also of the user's token function
            raise OutcomeUnknownError(f"{text}: {describe(error)}") from error
        if entry.get("sequence") != sequence:
            return None
        if entry.get("epoch") == epoch and self._members["w"] in (1, "majority"):
            return "stored"
        if entry.get("epoch") == epoch or entry.get("key") == self._members["key"]:
            raise OutcomeUnknownError(text)
        return "replaced"
