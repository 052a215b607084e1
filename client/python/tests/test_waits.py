"""Every wait can be ended, and leaves no socket behind."""

import asyncio
import gc
import os
import queue
import random
import signal
import socket
import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from unittest import mock

from support import (
    CA_FILE,
    PORT,
    TLS_URL,
    TOKEN,
    URL,
    WAIT,
    Exchange,
    Reply,
    Test,
    ask_node,
    background,
    black_hole,
    first_then_node,
    open_sockets,
    values_of,
    wait_for,
)

import replog


class Blocking(Test):
    def test_a_deadline_ends_each_call_on_a_silent_connection(self):
        def call(name, *args):
            """Returns the error. A slow machine needs a longer deadline to send the request."""
            relay = self.relay(Exchange.stay_silent)
            method = getattr(self.client(relay.url), name)
            for deadline in 0.3, 3, 30:
                result = background(lambda seconds: list(method(*args, deadline=seconds)), deadline)
                error = result.exception(WAIT)
                with suppress(queue.Empty):
                    relay.left.get(timeout=deadline)
                    return error
            self.fail(f"{name} has sent no request, or has left its socket open")

        reads = [("read", "a"), ("list_streams",), ("read_messages",)]
        writes = [("append", "a", 1), ("append_all", "a", [1]), ("create", "a"), ("cut", "a", "-1")]
        writes += [("close_stream", "a"), ("delete", "a"), ("append_message", "a")]
        for one, result in [(one, background(call, *one)) for one in reads + writes]:
            error = result.result()
            self.assertIs(type(error), replog.UnavailableError if one in reads else replog.OutcomeUnknownError, one)
            self.assertIn("deadline", str(error))
        self.assertIsNone(call("follow", "a"))

    def test_a_deadline_says_not_stored_if_no_attempt_is_in_doubt(self):
        self.fill(self.name)
        self.raised(replog.UnavailableError, self.client().append, self.name, 1, deadline=0)
        self.raised(ValueError, self.client().append, self.name, 1, deadline=time.time() + 5)
        self.client().append(self.name, 2, deadline=WAIT)
        self.assertEqual(self.values(), [2])

    def test_a_deadline_ends_a_response_that_trickles(self):
        def trickle(request):
            request.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: 1000000\r\n\r\n")
            while True:
                request.wfile.write(b" ")
                time.sleep(0.01)

        read = background(self.client(self.relay(trickle).url).read, "a", deadline=0.3)
        self.assertIsInstance(read.exception(WAIT), replog.UnavailableError)

    def test_a_deadline_ends_a_handshake_or_a_lookup_and_nothing_is_stored(self):
        with socket.create_server(("127.0.0.1", 0)) as mute:
            client = self.client(f"https://127.0.0.1:{mute.getsockname()[1]}", ca_file=CA_FILE)
            error = self.raised(replog.UnavailableError, client.append, "a", 1, deadline=0.1)
            self.assertIn("deadline", str(error))

        def hang(*_, flags=0, **__):
            if not flags:
                over.wait()
            raise socket.gaierror

        self.addCleanup((over := threading.Event()).set)
        with mock.patch("socket.getaddrinfo", hang):
            append = background(self.client("localhost:1").append, "a", 1, deadline=0.1)
            self.assertIs(type(append.exception(WAIT)), replog.UnavailableError)

    def test_a_silent_or_refusing_address_leaves_its_name_to_the_next(self):
        def look_up(host, port, *args, flags=0, **options):
            if host != b"localhost" or flags:
                return real(host, port, *args, flags=flags, **options)
            return [(socket.AF_INET, socket.SOCK_STREAM, 0, "", address) for address in addresses]

        self.fill(self.name, 1)
        real = socket.getaddrinfo
        with black_hole() as silent, socket.socket() as refusing, mock.patch("socket.getaddrinfo", look_up):
            refusing.bind(("127.0.0.1", 0))
            addresses = silent, refusing.getsockname(), silent, ("127.0.0.1", PORT)
            client, before = self.client("localhost"), len(os.listdir("/dev/fd"))
            with mock.patch("replog._connection._CONNECT_TIMEOUT", 3600):
                self.assertEqual(client.read(self.name, deadline=WAIT).values, [1])
            self.assertLessEqual(len(os.listdir("/dev/fd")), before + 1)
            addresses = silent, refusing.getsockname()
            with mock.patch("replog._connection._CONNECT_TIMEOUT", 0.5):
                error = self.raised(replog.UnavailableError, self.client("localhost").append, self.name, 2)
            self.assertIn("timed out", str(error))

    def test_close_ends_a_wait_where_shutdown_wakes_nobody(self):
        """As on Windows."""
        relay = self.relay(Exchange.stay_silent)
        with black_hole() as (host, port), mock.patch("replog._connection._CONNECT_TIMEOUT", 3600):
            clients = self.client(f"{host}:{port}"), self.client(relay.url)
            loops = [background(list, client.follow("a")) for client in clients]
            relay.silent.get(timeout=WAIT)
            wait_for(lambda: getattr(clients[0], "target", clients[0])._cluster.transport._process().busy)
            with mock.patch("socket.socket.shutdown"):
                for client in clients:
                    client.close()
            self.assertEqual([loop.result(WAIT) for loop in loops], [[], []])
        relay.left.get(timeout=WAIT)

    def test_close_ends_all_calls_and_closes_their_sockets(self):
        relay = self.relay(Exchange.stay_silent)
        client = self.client(relay.url)
        quiet = background(list, client.follow("a")), background(client.work, "pool", "a", self.fail)
        read, append = background(client.read, "a"), background(client.append, "a", 1)
        for _ in range(4):
            relay.silent.get(timeout=WAIT)
        client.close()
        self.assertEqual([one.result(10) for one in quiet], [[], None])  # a claim would time out after 20 s
        self.assertIsInstance(read.exception(WAIT), replog.ClientClosedError)
        self.assertIsInstance(append.exception(WAIT), replog.OutcomeUnknownError)
        for _ in range(4):
            relay.left.get(timeout=WAIT)
        self.assertIsInstance(self.raised(replog.ClientClosedError, client.append, "a", 1), RuntimeError)
        self.raised(replog.ClientClosedError, list, client.follow("a"))
        self.raised(replog.ClientClosedError, client.work, "pool", "a", self.fail)
        client.drain()
        client.work("pool", "a", self.fail)

    def test_close_ends_a_follower_of_a_node_and_one_that_pauses(self):
        self.fill(self.name, 1)
        self.node.close()
        before, pages = open_sockets(), []
        relay = self.relay(lambda _: Reply(503, {"Retry-After": "3600"}))
        clients = self.client(TLS_URL, ca_file=CA_FILE), self.client(relay.url)
        loops = [background(pages.extend, client.follow(self.name)) for client in clients]
        wait_for(lambda: pages and relay.requests)
        for client, loop in zip(clients, loops, strict=True):
            client.close()
            loop.result(15)  # a poll would end after 20 s
        self.assertEqual(values_of(pages), [1])
        self.assertLessEqual(open_sockets(), before)

    def test_close_stops_a_handler_and_releases_its_job(self):
        self.fill(self.name, 1)
        client, running = self.client(), threading.Event()

        def handler(job):
            running.set()
            return asyncio.Event().wait() if self.is_async else job.stop.wait()

        work = background(client.work, "pool", self.name, handler, lease=3600)
        self.assertTrue(running.wait(WAIT))
        client.close()
        work.result(WAIT)
        self.assertIn(b'"attempt":1', ask_node("POST", f"/v1/claims/pool?wait=30000&prefix={self.name}").body)

    def test_no_follower_or_renewal_waits_behind_the_bound(self):
        self.fill(self.name, 1, closes=True)
        relay = self.relay(lambda request: request.stay_silent() if "/stuck" in request.path else request.forward())
        client = self.client(relay.url)
        reads = [background(client.read, "stuck") for _ in range(50)]
        for _ in range(32):
            relay.silent.get(timeout=WAIT)

        def renewed(_):
            wait_for(lambda: any(b"renew" in request.body for request in relay.requests))
            client.drain()

        self.assertEqual(values_of(client.follow(self.name)), [1])
        client.work(
            "pool", self.name, (lambda job: asyncio.to_thread(renewed, job)) if self.is_async else renewed, lease=1
        )
        self.assertIn("deadline", str(self.raised(replog.UnavailableError, client.append, "a", 1, deadline=0.1)))
        self.assertTrue(relay.silent.empty())
        client.close()
        self.assertEqual({type(read.exception(WAIT)) for read in reads}, {replog.ClientClosedError})


class Asyncio(Blocking):
    is_async = True

    def test_the_patience_of_a_waiting_append_begins_with_the_failure_ahead(self):
        async def run():
            async with replog.AsyncClient(relay.url, patience=1) as client:
                return await asyncio.gather(*(client.append("a", n) for n in range(10)), return_exceptions=True)

        relay = self.relay(lambda _: Reply(429))
        self.assertEqual({type(error) for error in asyncio.run(run())}, {replog.UnavailableError})
        # with a patience of its own, each append would have seven attempts
        self.assertLessEqual(Counter(request.body for request in relay.requests)[b"[9]"], 2)

    def test_appends_behind_a_silent_connection_give_up_unsent(self):
        async def run():
            async with replog.AsyncClient(relay.url, token=TOKEN, patience=1) as client:
                first = asyncio.create_task(client.append(self.name, 0))
                await asyncio.sleep(0)
                rest = await asyncio.gather(*(client.append(self.name, n) for n in (1, 2)), return_exceptions=True)
                await asyncio.to_thread(relay.silent.get, timeout=WAIT)
                first.cancel()
                await asyncio.wait([first])
                await client.append(self.name, 3)
                return rest

        self.fill(self.name)
        relay = self.relay(first_then_node(lambda _: None, Exchange.stay_silent))
        self.assertEqual({type(error) for error in asyncio.run(run())}, {replog.UnavailableError})
        self.assertEqual(self.values(), [3])

    def test_a_deadline_ends_the_wait_for_an_async_token_function(self):
        client = self.client(token=lambda: asyncio.Event().wait())
        self.raised(replog.UnavailableError, client.append, self.name, 1, deadline=0.1)

    def test_a_blocked_loop_is_not_taken_for_a_node_that_does_not_connect(self):
        async def run():
            async def block():
                time.sleep(0.3)

            async with replog.AsyncClient(URL, token=TOKEN) as client:
                await asyncio.gather(client.append(self.name, 1, create=True), block())

        with mock.patch("replog._connection._CONNECT_TIMEOUT", 0.1):
            asyncio.run(run())
        self.assertEqual(self.values(), [1])

    def test_cancelled_reads_leave_no_socket(self):
        async def run(url, options):
            delays = random.Random(1)
            before = len(os.listdir("/dev/fd"))
            async with replog.AsyncClient(url, token=TOKEN, **options) as client:
                for turns in range(150):
                    read = asyncio.create_task(client.read(self.name))
                    if turns < 30:  # at each step of a new connection
                        for _ in range(turns):
                            await asyncio.sleep(0)
                    else:
                        await asyncio.wait([read], timeout=delays.uniform(0, 0.02) * delays.random())
                    is_cancelled = read.cancel()
                    await asyncio.wait([read])
                    self.assertEqual(read.cancelled(), is_cancelled)
                    self.assertLessEqual(len(os.listdir("/dev/fd")), before + 1)
                self.assertEqual((await client.read(self.name)).values, [1])
            self.assertLessEqual(len(os.listdir("/dev/fd")), before)

        self.fill(self.name, 1)
        gc.disable()  # it would hide a leak
        self.addCleanup(gc.enable)
        asyncio.run(run(URL, {}))
        asyncio.run(run(TLS_URL, {"ca_file": CA_FILE}))

    def test_a_thousand_calls_at_once_share_a_few_connections(self):
        async def run():
            async with replog.AsyncClient(URL, token=TOKEN) as client:
                calls = asyncio.gather(*(client.read(f"{self.name}/{n % 10}") for n in range(1000)))
                most = 0
                while not calls.done():
                    most = max(most, open_sockets())
                    await asyncio.wait([calls], timeout=0.05)
                return calls.result(), most

        for number in range(10):
            self.fill(f"{self.name}/{number}", number)
        before = open_sockets()
        pages, most = asyncio.run(run())
        self.assertEqual(values_of(pages), [n % 10 for n in range(1000)])
        self.assertLessEqual(most, before + 32)


class Programs(Test):
    def test_one_async_client_works_in_each_event_loop(self):
        client = replog.AsyncClient(URL, token=TOKEN)
        self.fill(self.name)
        for number in range(6):
            asyncio.run(client.append(self.name, number))
        self.assertEqual(self.values(), list(range(6)))
        with ThreadPoolExecutor(8) as threads:  # as Flask runs async views
            list(threads.map(lambda number: asyncio.run(client.append(self.name, number)), range(6, 50)))
        self.assertCountEqual(self.values(), range(50))
        asyncio.run(client.aclose())

    def test_a_dropped_client_closes_its_sockets_without_the_garbage_collector(self):
        gc.disable()
        self.addCleanup(gc.enable)
        before = open_sockets()
        replog.Client(URL, token=TOKEN).append(self.name, 1, create=True)
        asyncio.run(replog.AsyncClient(URL, token=TOKEN).append(self.name, 2))
        self.assertLessEqual(open_sockets(), before)

    def test_a_signal_handler_may_close_the_client_under_its_follower(self):
        relay = self.relay(lambda request: (os.kill(os.getpid(), signal.SIGUSR1), request.stay_silent())[1])
        client = self.client(relay.url)
        self.addCleanup(signal.signal, signal.SIGUSR1, signal.signal(signal.SIGUSR1, lambda *_: client.close()))
        self.assertEqual(list(client.follow("a")), [])
        self.assertEqual(len(relay.requests), 1)
