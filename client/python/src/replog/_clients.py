"""The two clients, which offer the coroutines of the other modules as methods."""

import asyncio
import inspect
import json
import math
import os
import re
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Coroutine, Generator, Iterable, Iterator, Mapping
from contextlib import AbstractContextManager, nullcontext, suppress
from datetime import datetime
from functools import cached_property, partial, wraps
from typing import Any, ClassVar, Concatenate, cast

from . import _info, _lifetimes, _messages, _pools, _streams
from ._batches import WAIT_AFTER_INTERRUPTION, AsyncProducer, Producer
from ._callers import may_wait_for_senders
from ._cluster import Cluster, Token
from ._commits import Writes, commit
from ._credentials import default_authorities, read_authority, read_token, urls_of_test_nodes
from ._errors import ReplogError
from ._feed import AsyncFeed, Feed, Known
from ._follow import AsyncFollower, Follower, Streams
from ._history import HistoryPage, Read
from ._jobs import AsyncJob, Job
from ._json import Encoder, value_encoder
from ._pages import Page
from ._producers import Key
from ._reports import Pause
from ._runtime import Asyncio, Blocking, Runtime, finish, iterate
from ._streams import Create
from ._ticker import TICK
from ._traces import traced_write
from ._transport import Transport
from ._urls import Url, parse_url
from ._watch import AsyncWatcher, Watcher
from ._work import Options, Worker, is_in_handler

_LONGEST_GRACE = 1e9  # an infinite end would mean that no drain has begun

_commit = traced_write("commit")(commit)


class _Calls:
    """Has the cluster that its methods pass to the coroutines."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster


class _Client(_Calls):
    _new_runtime: ClassVar[type[Runtime]]

    def __init__(
        self,
        urls: str | Iterable[str] | None = None,
        *,
        token: Token | None = None,
        ca_file: str | os.PathLike[str] | None = None,
        patience: float = 120,
        encoder: Encoder | type[json.JSONEncoder] | None = None,
        share_requests: bool = True,
    ) -> None:
        """Opens no connection yet.

        urls: the master and its standbys, or one address that reaches them. By default REPLOG_URL, or localhost:8080.
        token: a token, or a function that returns a new one. By default REPLOG_TOKEN or REPLOG_TOKEN_FILE.
            After a 401, the client calls the function or reads the file again. Nothing interrupts a function that
            blocks, not even a deadline.
        ca_file: the only authority to trust, as PEM. By default REPLOG_TLS_CA_FILE, or the public authorities.
        patience: how long a call is repeated after its first failure, or after a write that may be stored has left.
            If the call waits behind other calls, the time counts from their first failure.
        encoder: converts a value that JSON lacks, such as a datetime, a Decimal or a UUID. It is a function like
            `default` of json.dumps, for example `str`, or a subclass of JSONEncoder.
        share_requests: concurrent appends, and the finishes of workers, share requests to /v1/writes. Turn it off
            if a proxy must see a request for each call.

        Each call takes a `deadline`: the seconds that it may take in all. Without one, a call can last longer than its
        patience, because the client checks the patience only between two attempts. An attempt fails after 50 s of
        silence, but may take any time while its response arrives.
        """
        nodes = _parse((os.environ.get("REPLOG_URL") or "localhost:8080") if urls is None else urls)
        if not urls_of_test_nodes.issuperset(map(str, nodes)):
            token = _token_of_environment() if token is None else token
            ca_file = ca_file or os.environ.get("REPLOG_TLS_CA_FILE")
        if token and ca_file and any(node.scheme == "http" for node in nodes):
            raise ValueError("an http URL would reveal the token although an authority is set; use https")
        authority = read_authority(ca_file) if ca_file else None
        # the process may change its directory before it reads the file again
        read_trust = partial(read_authority, os.path.abspath(ca_file)) if ca_file else default_authorities
        transport = Transport(self._new_runtime(), nodes, authority, read_trust)
        super().__init__(Cluster(transport, list(map(str, nodes)), token, patience, share_requests))
        if isinstance(encoder, type) and issubclass(encoder, json.JSONEncoder):
            encoder = encoder().default
        self._encoder = cast(Encoder | None, encoder)
        self._to_json = value_encoder(self._encoder)
        self._end_of_grace = math.inf
        self._workers: set[tuple[int, int]] = set()

    async def _close(self, exit_arguments: tuple[object, ...] = ()) -> None:
        transport, seconds = self._cluster.transport, self._cluster.patience
        if any(isinstance(one, KeyboardInterrupt | asyncio.CancelledError) for one in exit_arguments):
            seconds = min(seconds, WAIT_AFTER_INTERRUPTION)
        try:
            if (buffers := transport.buffers()) and may_wait_for_senders():
                end = time.monotonic() + seconds
                for buffer in buffers:
                    if buffer.can_send():
                        await buffer.settle(end)
        finally:
            transport.close()
            buffers = transport.buffers()
            for buffer in buffers:
                buffer.give_up("the client is closed")
        for buffer in buffers:
            buffer.raise_failure()

    def _drain(self, grace: float) -> None:
        if math.isnan(grace):
            raise ValueError("grace must be a number of seconds")
        self._end_of_grace = min(self._end_of_grace, time.monotonic() + min(grace, _LONGEST_GRACE))

    async def _work(self, reader: str, prefix: str, handler: Callable[[Any], object], options: Options) -> None:
        worker = Worker(self._cluster, reader, prefix, handler, options, self._to_json, lambda: self._end_of_grace)
        self._workers.add(key := (os.getpid(), id(worker)))
        try:
            await worker.run()
        finally:
            self._workers.discard(key)


def _method[**P, T](function: Callable[Concatenate[Cluster, P], T]) -> Callable[Concatenate[_Calls, P], T]:
    @wraps(function)
    def method(self: _Calls, /, *args: P.args, **kwargs: P.kwargs) -> T:
        return function(self._cluster, *args, **kwargs)

    return method


def _ending[**P, T](
    function: Callable[Concatenate[Cluster, P], Coroutine[Any, Any, T]],
) -> Callable[Concatenate[_Calls, P], Coroutine[Any, Any, T]]:
    @wraps(function)
    def method(self: _Calls, /, *args: P.args, **kwargs: P.kwargs) -> Coroutine[Any, Any, T]:
        return _streams.after_earlier_tasks(lambda: function(self._cluster, *args, **kwargs))

    return method


def _blocking[**P, T](
    function: Callable[Concatenate[Cluster, P], Coroutine[Any, Any, T]],
) -> Callable[Concatenate[_Calls, P], T]:
    @wraps(function)
    def method(self: _Calls, /, *args: P.args, **kwargs: P.kwargs) -> T:
        return finish(function(self._cluster, *args, **kwargs))

    return method


def _iterating[**P, T](
    function: Callable[Concatenate[Cluster, P], AsyncIterator[T]],
) -> Callable[Concatenate[_Calls, P], Iterator[T]]:
    @wraps(function)
    def method(self: _Calls, /, *args: P.args, **kwargs: P.kwargs) -> Iterator[T]:
        return iterate(function(self._cluster, *args, **kwargs))

    return method


class Pools(_Calls):
    """Shows the pools of workers, and repairs work that is stuck. Only a master or a standby answers."""

    list = _blocking(_pools.list_pools)
    show = _blocking(_pools.show)
    retry = _blocking(_pools.retry)
    retry_stream = _blocking(_pools.retry_stream)
    skip = _blocking(_pools.skip)
    forget = _blocking(_pools.forget)


class AsyncPools(_Calls):
    """Like Pools."""

    list = _method(_pools.list_pools)
    show = _method(_pools.show)
    retry = _method(_pools.retry)
    retry_stream = _method(_pools.retry_stream)
    skip = _method(_pools.skip)
    forget = _method(_pools.forget)


class Client(_Client):
    """The blocking client. Threads may share it, and a forked child may go on using it.

    A client has at most 32 open requests, 32 shared ones, and 32 more for `append_message`. Further calls wait in
    order. Followers and workers never wait behind these calls.

    The logger "replog" warns when an outage begins or its cause changes, when a job fails, and when a lease is lost.
    """

    _new_runtime = Blocking

    append_message = _blocking(_messages.append_message)
    read_messages = _iterating(_messages.read_messages)
    create = _blocking(_streams.create)
    fork = _blocking(_streams.fork)
    read = cast("Read[Page, HistoryPage]", _blocking(_streams.read))
    info = _blocking(_info.info)
    list_streams = _iterating(_info.list_streams)
    set_lifetime = _blocking(_lifetimes.set_lifetime)
    keep = _blocking(_lifetimes.keep)
    cut = _blocking(_streams.cut)
    close_stream = _blocking(_streams.close_stream)
    delete = _blocking(_streams.delete)

    @property
    def pools(self) -> Pools:
        return Pools(self._cluster)

    def append(
        self,
        name: str,
        value: object,
        *,
        at: str | None = None,
        key: Key | None = None,
        create: Create = False,
        content_type: str | None = None,
        deadline: float | None = None,
    ) -> str:
        """Appends bytes or one JSON value exactly once, and returns an offset at or after its end.

        at: raises OffsetMismatchError unless the stream ends at this offset. The result is safe to use as the next
            `at`. A repetition with `key` and `at` returns `at`.
        key: a later call with the same key stores nothing, while the stream remembers the key. A key is a string, an
            integer or a UUID, with at most 200 bytes in percent-encoding.
        create: creates the stream if it does not exist. A dict has the arguments of `create`, such as {"ttl": 60}.
        content_type: the stream's type, if it is neither JSON nor application/octet-stream.

        The client refuses NaN, infinity, and a dict in which two keys become the same JSON key, such as 1 and "1". It
        then stores nothing of the call. For types that JSON lacks, give the client an `encoder`.
        """
        settings = _streams.settings_of(create)
        content = _streams.encode(value, content_type or (settings or {}).get("content_type"), self._to_json)
        return finish(_streams.append(self._cluster, name, content, at, key, settings, deadline))

    def append_all(
        self,
        name: str,
        values: Iterable[object],
        *,
        at: str | None = None,
        key: Key | None = None,
        create: Create = False,
        deadline: float | None = None,
    ) -> str:
        """Like append, for several JSON values. The stream gets all of them or none.

        One string, bytes or dict in place of the values is a TypeError.
        """
        content, settings = _streams.encode_all(values, self._to_json), _streams.settings_of(create)
        return finish(_streams.append_all(self._cluster, name, content, at, key, settings, deadline))

    def commit(self, writes: Writes, *, key: Key | None = None, deadline: float | None = None) -> list[str]:
        """Stores up to 100 writes exactly once, all of them or none. Each stream may have one Write.

        key: a later commit with the same key stores nothing, while the stream of the first append remembers the key.

        Returns an offset for each write. That of a write with `at` is safe to use as the next `at`: if the master
        recognizes a repetition, it is the write's own `at`. BEGINNING stands for an offset that is unknown.
        A refusal raises the error of its first failed write, whose `failed` has them all.
        """
        return finish(_commit(self._cluster, writes, self._to_json, deadline, key))

    def producer(self, name: str, *, create: Create = False, content_type: str | None = None) -> Producer:
        """Returns a producer, which appends many values to one stream with few requests.

        The options are those of `append`.
        """
        return Producer(self._cluster, name, create, content_type, self._encoder)

    def follow(
        self,
        streams: Streams,
        *,
        on_error: Callable[[ReplogError], object] | None = None,
        deadline: float | None = None,
    ) -> Follower:
        """Follows a stream or several from their beginning, or from the offsets in a mapping by name.

        A stream that cannot be read leaves the follower. Its error goes to `on_error`, or else is raised.
        `on_error` also learns when the token function or a proxy fails, and the follower then asks again.
        Each loop ends without an error after `deadline`, and when the client is closed.

        The follower waits through any outage. The following failures concern all its streams:

        - If the token function fails, or a new token gets 401, the follower calls `on_error`, keeps all its streams,
          and tries again after growing pauses.
        - It does the same if the client's only URL answers 421, or if a proxy answers in place of a node, for example
          with 404. But if no node has served the client yet, the loop ends, because the URL is probably wrong.
        - The loop ends, even with `on_error`, if the whole poll gets 403, if a fixed token gets 401, or if the token
          function raises LoggedOutError.

        A follower takes one connection, and up to 100 streams share one poll. Beyond that, the polls take turns: an
        idle follower then asks for each 100 streams twice a second, and news can be half a second late. While a poll
        gets 503, for example because the archive is away, it delays the others by a second or more in each round.
        """
        return Follower(self._cluster, streams, on_error, deadline)

    def watch(
        self,
        prefix: str = "",
        *,
        on_error: Callable[[ReplogError], object] | None = None,
        deadline: float | None = None,
    ) -> Watcher:
        """Yields each stream under a prefix, then "synced", and then each change. The prefix is empty, or ends in "/".

        `on_error` learns when the token function or a proxy fails, and the watcher then asks again. Without
        `on_error`, the loop raises that error.
        Each loop ends without an error after `deadline`, and when the client is closed.

        A stream that was deleted and created again gives "deleted", and then "stream". The watcher takes one
        connection, waits through outages, and then yields only what has changed. It reconnects after 30 s of silence,
        so a proxy must not buffer its response.
        """
        return Watcher(self._cluster, prefix, on_error, deadline)

    def feed(
        self,
        prefixes: str | Iterable[str] = "",
        *,
        after: str | None = None,
        since: datetime | None = None,
        known: Known | None = None,
        follow: bool = True,
        on_error: Callable[[ReplogError], object] | None = None,
        deadline: float | None = None,
    ) -> Feed:
        """Yields the appends and deletions of all streams under up to 16 prefixes, in the log's order.

        A prefix is empty, or ends in "/". A page never ends inside a commit. Store its cursor together with its effect.

        after: the cursor of a page, or NOW. By default the feed begins with the oldest append.
        since: without `after`, begins with the first append of this time or later. Earlier ones may come too.
        known: returns the name and id of each stream in your tables. If the log has dropped deletions after the cursor,
            the feed calls it, and yields a deletion for each that is gone. Without it, the feed then raises GoneError.
        follow: with False, the feed ends after the first page that is up to date.

        A page is empty if only its cursor is new, or if it is the first that is up to date. After any other GoneError,
        rebuild your tables, or accept a loss and go on after problem["skipCursor"], if the error has that.

        The feed waits through outages. `on_error`, `deadline` and `close` act as for a watcher, so an export is whole
        only if its last page is up to date. Every node needs version 0.14.0 or later.
        """
        return Feed(self._cluster, prefixes, after, since, known, follow, on_error, deadline)

    def work(
        self,
        reader: str,
        prefix: str,
        handler: Callable[[Job], object],
        *,
        lease: float = 30,
        limit: int = 1,
        time_limit: float | None = None,
        concurrency: int = 1,
        max_attempts: int | None = None,
        pause: Pause | None = None,
    ) -> None:
        """Handles the appends of all streams under a prefix, with the reader's other workers, until `drain`.

        If the handler raises, only its stream waits, and the job comes again after a pause. That includes
        sys.exit(), unless a signal handler calls it. Each job begins with a copy of this call's context variables.

        lease: how long the job of a dead worker waits.
        limit: the most appends in a job.
        time_limit: after this time the handler is told to stop, and the job has failed.
        concurrency: the most jobs at once, each of another stream. Above 1, the handler runs on that many threads.
        max_attempts: the master parks a job that has failed this often, until a retry. By default it parks none.
        pause: returns the pause after a failed attempt, from its number. By default it doubles from 1 s to 5 min.

        A handler with `yield` gets a TypeError, because a call would not run it.

        The worker warns, and tries again after growing pauses, in three cases: its token function fails, a proxy
        answers in place of a node, or its only URL answers 421. If no node has served the client yet, a proxy's answer
        or a 421 makes `work` raise an error, because the URL is probably wrong. If the worker gets one of these two
        answers six times while it tries to store one position, it reports the job as failed.
        """
        if inspect.iscoroutinefunction(handler):
            raise TypeError("an async handler needs replog.AsyncClient")
        options = Options(lease, limit, time_limit, concurrency, max_attempts, pause)
        finish(self._work(reader, prefix, handler, options))

    def drain(self, grace: float = 25) -> None:
        """Makes every `work` of this client claim no more, and return. Does not wait, so a signal handler may call it.

        A handler that ends within the grace period counts as usual. After that it is told to stop.
        """
        self._drain(grace)

    def close(self) -> None:
        """Flushes the producers, closes the connections, and ends all waits.

        Followers, watchers and workers return, and other calls raise an error. The flush takes at most one patience in
        all, and no time in a signal handler. Raises an error if values remain, or a producer's failure that no call
        has raised.

        In a signal handler, or in a function that a producer calls, `close` gives up the unconfirmed values at once. So
        call sys.exit() in a signal handler instead. After a cancellation or Ctrl-C, the end of `with` waits for at most
        2 s. A running job is told to stop, and is released.
        """
        finish(self._close())

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *_: object) -> None:
        with _unless_raising(_):
            finish(self._close(_))


class AsyncClient(_Client):
    """The client for asyncio. Its methods are those of Client. Any number of event loops may use it.

    The bounds on open requests apply to each event loop. You may cancel any call; the outcome of a cancelled write is
    unknown.

    The writes to one stream keep the order in which they begin to run. An awaited call begins at once, and a task
    begins in the event loop's next round. So the arguments of one `gather` keep their order, but an awaited append
    overtakes a task that you have just created.

    `close_stream` and `delete` first let the tasks begin that were created before the call. They follow each write that
    such a task makes before it waits for anything else. Where you await them directly, writes that other tasks begin in
    the next four rounds also come first. So await a `delete` before you start the writes that must follow it.
    """

    _new_runtime = Asyncio

    append_message = _method(_messages.append_message)
    read_messages = _method(_messages.read_messages)
    create = _method(_streams.create)
    fork = _method(_streams.fork)
    read = cast("Read[Coroutine[Any, Any, Page], Coroutine[Any, Any, HistoryPage]]", _method(_streams.read))
    info = _method(_info.info)
    list_streams = _method(_info.list_streams)
    set_lifetime = _method(_lifetimes.set_lifetime)
    keep = _method(_lifetimes.keep)
    cut = _method(_streams.cut)
    close_stream = _ending(_streams.close_stream)
    delete = _ending(_streams.delete)

    @property
    def pools(self) -> AsyncPools:
        return AsyncPools(self._cluster)

    async def append(
        self,
        name: str,
        value: object,
        *,
        at: str | None = None,
        key: Key | None = None,
        create: Create = False,
        content_type: str | None = None,
        deadline: float | None = None,
    ) -> str:
        """Like Client.append. The writes to one stream keep the order in which they begin to run."""
        settings = _streams.settings_of(create)
        content = _streams.encode(value, content_type or (settings or {}).get("content_type"), self._to_json)
        return await _streams.append(self._cluster, name, content, at, key, settings, deadline)

    async def append_all(
        self,
        name: str,
        values: Iterable[object],
        *,
        at: str | None = None,
        key: Key | None = None,
        create: Create = False,
        deadline: float | None = None,
    ) -> str:
        """Like Client.append_all."""
        content, settings = _streams.encode_all(values, self._to_json), _streams.settings_of(create)
        return await _streams.append_all(self._cluster, name, content, at, key, settings, deadline)

    async def commit(self, writes: Writes, *, key: Key | None = None, deadline: float | None = None) -> list[str]:
        """Like Client.commit. It takes its turn among the writes to each of its streams.

        If you cancel a commit, it can still arrive after a later append.
        """
        return await _commit(self._cluster, writes, self._to_json, deadline, key)

    def producer(self, name: str, *, create: Create = False, content_type: str | None = None) -> AsyncProducer:
        """Like Client.producer."""
        return AsyncProducer(self._cluster, name, create, content_type, self._encoder)

    def follow(
        self,
        streams: Streams,
        *,
        on_error: Callable[[ReplogError], object] | None = None,
        deadline: float | None = None,
    ) -> AsyncFollower:
        """Like Client.follow."""
        return AsyncFollower(self._cluster, streams, on_error, deadline)

    def watch(
        self,
        prefix: str = "",
        *,
        on_error: Callable[[ReplogError], object] | None = None,
        deadline: float | None = None,
    ) -> AsyncWatcher:
        """Like Client.watch."""
        return AsyncWatcher(self._cluster, prefix, on_error, deadline)

    def feed(
        self,
        prefixes: str | Iterable[str] = "",
        *,
        after: str | None = None,
        since: datetime | None = None,
        known: Known | None = None,
        follow: bool = True,
        on_error: Callable[[ReplogError], object] | None = None,
        deadline: float | None = None,
    ) -> AsyncFeed:
        """Like Client.feed. `known` may be async."""
        return AsyncFeed(self._cluster, prefixes, after, since, known, follow, on_error, deadline)

    async def work(
        self,
        reader: str,
        prefix: str,
        handler: Callable[[AsyncJob], Awaitable[object]],
        *,
        lease: float = 30,
        limit: int = 1,
        time_limit: float | None = None,
        concurrency: int = 1,
        max_attempts: int | None = None,
        pause: Pause | None = None,
    ) -> None:
        """Like Client.work. Each handler runs as a task, which is cancelled if the handler must stop.

        If a handler blocks the event loop beyond the lease, the worker warns, and another worker may run the job
        meanwhile. Raise `lease`, or move the work to a thread, as with asyncio.to_thread.
        """
        await self._work(reader, prefix, handler, Options(lease, limit, time_limit, concurrency, max_attempts, pause))

    def drain(self, grace: float = 25) -> Drain:
        """Like Client.drain. An `await` of the result, outside a handler, waits until every `work` has returned."""
        self._drain(grace)
        return Drain(self._until_workers_return)

    async def aclose(self) -> None:
        """Like Client.close."""
        await self._close()

    async def __aenter__(self) -> AsyncClient:
        return self

    async def __aexit__(self, *_: object) -> None:
        with _unless_raising(_):
            await self._close(_)

    async def _until_workers_return(self) -> None:
        while not is_in_handler.get() and any(pid == os.getpid() for pid, _ in self._workers.copy()):
            await asyncio.sleep(TICK)


class Drain(Coroutine[Any, Any, None]):
    """A coroutine that is made only on demand, so that Python does not warn if nobody awaits it."""

    def __init__(self, function: Callable[[], Coroutine[Any, Any, None]]) -> None:
        self._function = function

    @cached_property
    def _coroutine(self) -> Coroutine[Any, Any, None]:
        return self._function()

    def __await__(self) -> Generator[Any]:
        return self._function().__await__()

    def send(self, value: Any, /) -> Any:
        return self._coroutine.send(value)

    def throw(self, *error: Any) -> Any:
        return self._coroutine.throw(*error)

    def close(self) -> None:
        self._coroutine.close()


def _unless_raising(exit_arguments: tuple[object, ...]) -> AbstractContextManager[None]:
    """A producer's failure, which the logger has too, must not replace the error that ends a `with` block."""
    return suppress(ReplogError) if any(one is not None for one in exit_arguments) else nullcontext()


def _parse(urls: str | Iterable[str]) -> list[Url]:
    texts = urls.replace(",", " ").split() if isinstance(urls, str) else list(urls)
    # a path, a mistyped scheme or the key of a dict would become a host, which would get the token
    is_mistaken = isinstance(urls, Mapping) or any(re.match(r"[./]|https?(:(?!//|\d)|/)", text) for text in texts)
    nodes = [url for text in texts if (url := parse_url(text)) and url.scheme in ("http", "https") and not url.login]
    if is_mistaken or not nodes or len(nodes) < len(texts):
        raise ValueError("the client needs URLs such as https://host:8080, without a user or a query")
    return nodes


def _token_of_environment() -> Token | None:
    file = os.environ.get("REPLOG_TOKEN_FILE")
    return os.environ.get("REPLOG_TOKEN") or (partial(read_token, file) if file else None)
