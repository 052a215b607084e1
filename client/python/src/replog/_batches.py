"""The two producers, which join the values of many calls into few appends."""

import asyncio
import gc
import math
import os
import sys
import threading
from collections.abc import Callable

from . import _streams
from ._buffers import Buffer
from ._callers import may_wait_for_senders
from ._cluster import Cluster, limit_after_cancellation, until
from ._continuity import Batch
from ._errors import ReplogError, named
from ._json import Encoder, value_encoder
from ._pages import JSON, path_of
from ._request import TimeLimit
from ._runtime import finish
from ._threads import start_thread
from ._writes import Content

WAIT_AFTER_INTERRUPTION = 2


class _Target:
    """Encodes and appends the values of one producer.

    The buffer holds this object and not the producer, so that the producer notices when the program drops it.
    """

    def __init__(
        self, cluster: Cluster, name: str, create: _streams.Create, content_type: str | None, encoder: Encoder | None
    ) -> None:
        self._cluster, self._name = cluster, name
        self._settings = _streams.settings_of(create)
        self._type = content_type or (self._settings or {}).get("content_type")  # or else the first value decides
        if self._type:
            _streams.require_type(self._settings, self._type)
        self._is_json = _streams.is_json(self._type or JSON)
        self._to_json = value_encoder(encoder)
        self._last: Batch | None = None

    def encode(self, value: object) -> bytes:
        if self._is_json and not isinstance(value, _streams.BYTES):
            part, self._type = self._to_json(value), self._type or JSON
        elif self._is_json and self._type:
            raise TypeError("a producer of JSON takes no bytes")
        else:
            part, self._type, _ = _streams.encode(value, self._type, self._to_json)
            self._is_json = False
        return part

    async def append(self, parts: list[bytes], limit: TimeLimit) -> None:
        if body := b"[%b]" % b",".join(parts) if self._is_json else b"".join(parts):
            content = Content(body, self._type or JSON)
            self._last = await _streams.append_batch(
                self._cluster, self._name, content, self._settings, self._last, limit
            )

    async def ensure_stream(self, end: float) -> None:
        """Creates the stream of a producer with `create` that has stored no value."""
        if self._settings is not None and not self._last:
            await _streams.ensure(self._cluster, self._name, self._type or JSON, self._settings, end)
            self._settings = None


class _Producer:
    _is_closed = True  # also if the constructor fails

    def __init__(
        self, cluster: Cluster, name: str, create: _streams.Create, content_type: str | None, encoder: Encoder | None
    ) -> None:
        path_of(name)
        cluster.require_open(name)
        self._cluster, self._name = cluster, name
        self._target = _Target(cluster, name, create, content_type, encoder)
        self._own_buffer = Buffer(cluster, name, self._target.append, self._start_sender)
        self._is_closed = False

    @staticmethod
    def _start_sender(buffer: Buffer) -> object:
        raise NotImplementedError

    def _buffer(self) -> Buffer:
        """A forked child begins with an empty buffer."""
        if self._own_buffer.pid != os.getpid():
            self._own_buffer = Buffer(self._cluster, self._name, self._target.append, self._start_sender)
        return self._own_buffer

    def _encode(self, value: object) -> bytes:
        if self._is_closed or self._cluster.transport.closed_at is not None:
            self._buffer().raise_failure()
            self._cluster.require_open(self._name)
            raise named(ReplogError, "the producer is closed", self._name)
        return self._target.encode(value)

    async def _close(self, end: float) -> None:
        self._is_closed = True
        await self._buffer().flush(end)
        await self._target.ensure_stream(end)

    async def _leave(self, error: BaseException | None) -> None:
        """After an interruption, the caller waits only briefly. The sender goes on, and logs a failure."""
        self._is_closed = True
        if isinstance(error, KeyboardInterrupt | asyncio.CancelledError):
            await self._buffer().settle(until(WAIT_AFTER_INTERRUPTION))
        elif error:  # an empty stream could have another type than the values of the next attempt
            await self._buffer().flush(until(None))
        else:
            await self._close(until(None))


class Producer(_Producer):
    """Stores values once and in order. Threads may share it. After a failure, every call raises that error.

    The first value leaves at once. The values that arrive meanwhile share the next append, of up to 1 MB. JSON values
    stay single values, but text and bytes are joined. Without a `content_type`, the first value decides between JSON
    and bytes. An `append` of the client to the same stream follows the values so far. A forked child sends only its own
    values.

    After a failure, the producer sends nothing more, so the stream has no gap, and the client logs a warning. The first
    `error.stored` values are surely stored. After an OutcomeUnknownError, the stream may also have some of the next
    ones.

    The producer fails if its stream has lost values that it has stored, through a deletion, an expiry or a restore. Its
    error is then NotFoundError or GoneError, with a `stored` of 0. `create` applies only until the first value is
    stored. Caps, cuts and retention are no loss.

    Close each producer. Otherwise its unconfirmed values depend on how the client or the program ends:

    - If you close the client, it flushes them, as Client.close describes.
    - If your program drops its last reference to a producer of Client, they are flushed at that point, as for a file.
      The client logs a failure, but cannot raise it. A cycle of references delays the drop, and then nothing waits.
    - If the program or asyncio.run ends, they are flushed for at most 20 s. Hooks of atexit and logging handlers can
      still send and flush. The client logs a loss, but cannot change the exit code.
    - If an event loop stops without cancelling its tasks, they are lost, and the client logs that at the exit.
    - If a signal kills the process, they are lost without a warning. SIGTERM does that by default, and so does the end
      of a multiprocessing.Pool.

    Ctrl-C ends each of these waits.
    """

    def send(self, value: object, *, deadline: float | None = None) -> None:
        """Buffers a JSON value, text or bytes. Waits only while about 4 MiB are unconfirmed.

        A TypeError, a ValueError or the deadline refuses only this value.
        """
        part, buffer = self._encode(value), self._buffer()
        if not buffer.offer(part):
            finish(buffer.put(part, until(deadline)))
        # If no sender could start, the exit has begun. It waits for this thread, which may run for any time.
        if not buffer.has_sender and threading.current_thread() is not threading.main_thread():
            finish(buffer.settle(until(deadline)))

    def flush(self, *, deadline: float | None = None) -> None:
        """Waits until all values so far are stored. The deadline ends only the wait, with an OutcomeUnknownError."""
        finish(self._buffer().flush(until(deadline)))

    def close(self, *, deadline: float | None = None) -> None:
        """Flushes, and takes no more values. The stream stays open. With `create`, it exists even without a value.

        Such an empty stream is of JSON by default. The deadline ends only the wait, and the producer goes on. The end
        of `with` closes the producer too, but after an error it creates no stream. After a cancellation or Ctrl-C, it
        waits for at most 2 s.
        """
        finish(self._close(until(deadline)))

    def __enter__(self) -> Producer:
        return self

    def __exit__(self, _: object, error: BaseException | None, __: object) -> None:
        finish(self._leave(error))

    def __del__(self, is_finalizing: Callable[[], bool] = sys.is_finalizing) -> None:
        """Waits for the values of a producer that the program drops, as a file does. The sender logs a failure.

        It does not wait in the collector of cycles, which may have interrupted a call that the sender needs.
        """
        if self._is_closed or is_finalizing() or gc.is_finalized(self):
            return
        if (buffer := self._buffer()).has_sender and may_wait_for_senders():
            finish(buffer.settle(math.inf))

    @staticmethod
    def _start_sender(buffer: Buffer) -> object:
        try:
            return start_thread("replog-producer", lambda: finish(buffer.run()))
        except RuntimeError:
            if threading.main_thread().is_alive():
                raise
            return None  # Python starts no thread while it exits


class AsyncProducer(_Producer):
    """The producer for asyncio. Its methods are those of Producer. A cancelled call does not stop it."""

    async def send(self, value: object, *, deadline: float | None = None) -> None:
        """Like Producer.send. Concurrent calls keep the order in which they have begun.

        Await each `send` before the next, because an awaited one overtakes one in a new task. In a task that is being
        cancelled, `send` may wait up to 2 s for its value to be stored, because the event loop may be about to end.
        """
        part, buffer = self._encode(value), self._buffer()
        had_sender = buffer.has_sender
        if not buffer.offer(part):
            await buffer.put(part, until(deadline))
        elif not had_sender and _is_cancelling():
            # At its end, asyncio.run waits for the tasks that it has cancelled, but not for a sender that they start.
            await buffer.settle(min(until(deadline), until(WAIT_AFTER_INTERRUPTION)))

    async def flush(self, *, deadline: float | None = None) -> None:
        """Like Producer.flush."""
        await _streams.let_earlier_tasks_begin()
        await self._buffer().flush(until(deadline))

    async def close(self, *, deadline: float | None = None) -> None:
        """Like Producer.close."""
        await _streams.let_earlier_tasks_begin()
        await self._close(until(deadline))

    aclose = close

    async def __aenter__(self) -> AsyncProducer:
        return self

    async def __aexit__(self, _: object, error: BaseException | None, __: object) -> None:
        await _streams.let_earlier_tasks_begin()
        await self._leave(error)

    @staticmethod
    def _start_sender(buffer: Buffer) -> object:
        def on_end(task: asyncio.Task[None]) -> None:
            if task.cancelled():
                buffer.give_up("the producer's task was cancelled, for example because its event loop has ended")

        async def run() -> None:
            end = math.inf
            try:
                await asyncio.sleep(0)
            except asyncio.CancelledError:  # see TimeLimit
                end = limit_after_cancellation()
            await buffer.run(end)

        sender = run()
        sender.send(None)  # a coroutine that has not begun could not catch its cancellation
        task = asyncio.create_task(sender, name="replog-producer")
        task.add_done_callback(on_end)
        return task


def _is_cancelling() -> bool:
    task = asyncio.current_task()
    return bool(task and task.cancelling())
