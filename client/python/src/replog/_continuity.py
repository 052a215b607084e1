"""Keeps a producer from appending behind values that its stream has lost."""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass, replace

from ._errors import GoneError, OutcomeUnknownError, ReplogError, describe, named
from ._pages import BEGINNING
from ._producers import Producer
from ._response import Response

_RECEIPT = "replog-receipt"


@dataclass(frozen=True)
class Batch:
    """A stored batch: who has appended it with which number, an offset at or after its end, and its receipt."""

    producer: Producer
    offset: str
    receipt: str | None


class Continuity:
    """Checks one batch against the producer's last one.

    Within an epoch, the numbers do that: a stream that has lost a batch refuses the next number. With another id or
    epoch, a node checks the last batch's receipt.
    """

    def __init__(self, name: str, last: Batch | None, read: Callable[[Batch], Awaitable[Response]]) -> None:
        self.last = last
        self._name, self._read = name, read

    async def before_append(self, producer: Producer) -> None:
        if self.last and not self._continues(producer):
            self.last = replace(self.last, receipt=await self._require(self.last))

    async def after_append(self, producer: Producer, headers: dict[str, str]) -> None:
        """Every stream takes the number 0, also one that has lost the last batch since the first check."""
        earlier, self.last = self.last, Batch(replace(producer), headers["stream-next-offset"], headers.get(_RECEIPT))
        if earlier and producer.number == 0:
            try:
                await self._require(earlier)
            except Exception as error:  # also of the user's token function
                text = f"the outcome is unknown: a batch is stored, but perhaps behind a gap: {describe(error)}"
                problem = error.problem if isinstance(error, ReplogError) else None
                raise named(OutcomeUnknownError, text, self._name, problem) from error

    def _continues(self, producer: Producer) -> bool:
        last = self.last.producer if self.last else None
        return last is not None and (last.id, last.epoch) == (producer.id, producer.epoch)

    async def _require(self, batch: Batch) -> str | None:
        """Returns the receipt for the next check, which the node renews after a restore that has spared the batch."""
        if batch.offset == BEGINNING:  # the master has remembered the batch, but the stream has not
            raise named(GoneError, "the stream has lost confirmed appends of this producer", self._name)
        try:
            receipt: str | None = (await self._read(batch)).headers.get(_RECEIPT)
            return receipt
        except GoneError as error:
            text = f"the stream has lost confirmed appends of this producer: {error.problem.get('detail')}"
            raise named(GoneError, text, self._name, error.problem) from error
