"""Concurrent calls share requests, and each call still gets the result that it would get alone."""

import asyncio
import json
import os
import signal
import threading
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from support import TOKEN, WAIT, Exchange, Reply, Test, ask_node, background, first_then_node, wait_for

import replog

WRITES = "/v1/writes"


def shared(relay):
    return [json.loads(request.body)["writes"] for request in relay.requests if request.path == WRITES]


def lose_response(request):
    request.forward()


class Blocking(Test):
    def setUp(self):
        super().setUp()
        self.enterContext(mock.patch("replog._sharing._SLOW", WAIT))  # a slow machine must not split the requests
        self.names = [f"{self.name}/{number}" for number in range(32)]
        ask_node("POST", WRITES, json.dumps({"writes": [{"stream": name, "create": {}} for name in self.names]}))

    def together(self, answer, *calls, **options):
        """Begins calls that share one request, and returns the relay and their futures. A call gets the client."""
        relay = self.relay(answer)
        self.last_client = client = self.client(relay.url, **options)
        with mock.patch("replog._sharing.Pool._are_enough", lambda _, waiting: waiting >= len(calls)):
            futures = [background(call, client) for call in calls]
            wait_for(lambda: relay.requests)
        return relay, futures

    def appends(self, count=3, **options):
        return [lambda client, name=name: client.append(name, name, **options) for name in self.names[:count]]

    def assert_stored_once(self, futures):
        for name, future in zip(self.names, futures, strict=False):
            self.assertEqual((future.result(WAIT), self.values(name)), (self.node.read(name).offset, [name]))

    def run_callers(self, url, appends, **options):
        async def in_tasks():
            async def call(name):
                for number in range(appends):
                    await client.append(name, number)

            async with replog.AsyncClient(url, token=TOKEN, **options) as client:
                await asyncio.gather(*map(call, self.names))

        def in_thread(name):
            start.wait(WAIT)
            for number in range(appends):
                client.append(name, number)

        if self.is_async:
            asyncio.run(in_tasks())
        else:
            client, start = self.client(url, **options), threading.Barrier(32)
            with ThreadPoolExecutor(32) as threads:
                list(threads.map(in_thread, self.names))
        self.assertEqual([self.values(name) for name in self.names], [list(range(appends))] * 32)

    def test_32_callers_need_at_most_one_request_for_8_appends(self):
        self.run_callers((relay := self.relay(Exchange.forward)).url, 30)
        self.assertLessEqual(len(relay.requests), 32 * 30 / 8)

    def test_an_option_turns_the_sharing_off(self):
        self.run_callers((relay := self.relay(Exchange.forward)).url, 1, share_requests=False)
        self.assertEqual((len(relay.requests), shared(relay)), (32, []))

    def test_a_lone_call_sends_a_plain_request(self):
        self.client((relay := self.relay(Exchange.forward)).url).append(self.name, {"a": 1}, create=True)
        path, body = f"/v1/stream/{self.name}", b'[{"a":1}]'
        sent = [(request.method, request.path, request.body) for request in relay.requests]
        self.assertEqual(sent, [("POST", path, body)])

    def test_each_caller_gets_its_own_result(self):
        self.node.close_stream(self.names[2])
        self.node.append(self.names[3], 0)
        self.node.append(self.names[5], "first", key="ä key")
        self.node.create(text := self.name + '/"ü', "text/plain")
        relay, futures = self.together(
            Exchange.forward,
            *self.appends(1),
            lambda client: client.append(self.name + "/missing", 1),
            lambda client: client.append(self.names[2], 1),
            lambda client: client.append(self.names[3], 1, at="-1"),
            lambda client: client.append(self.names[4], b"{", content_type="application/json"),
            lambda client: client.append(self.names[5], "second", key="ä key"),
            lambda client: client.append(text, "ü\n", content_type="text/plain"),
        )
        errors = [future.exception(WAIT) for future in futures]
        kinds = [replog.NotFoundError, replog.StreamClosedError, replog.OffsetMismatchError, replog.ReplogError]
        self.assertEqual([error and type(error) for error in errors], [None, *kinds, None, None])
        self.assertEqual([error.stream for error in errors[1:5]], [self.name + "/missing", *self.names[2:5]])
        self.assertEqual(errors[3].problem["offset"], self.node.read(self.names[3]).offset)
        self.assert_stored_once(futures[:1])
        self.assertEqual((self.values(self.names[5]), self.node.read(text).data), (["first"], "ü\n".encode()))
        self.assertEqual((len(relay.requests), len(shared(relay)[0])), (1, 7))

    def test_creations_share_requests_and_keep_their_settings(self):
        names = [f"{self.name}/new/{number}" for number in range(4)]
        client = self.client((relay := self.relay(Exchange.forward)).url)
        with mock.patch("replog._sharing.Pool._are_enough", lambda _, waiting: waiting >= 4):
            for future in [background(client.append, name, 1, create={"ttl": 600}) for name in names]:
                future.result(WAIT)
        self.assertEqual([(self.values(name), self.node.info(name).ttl) for name in names], [([1], 600)] * 4)
        self.assertEqual((len(relay.requests), len(shared(relay)[0])), (1, 4))

    def test_a_lost_response_stores_each_append_once(self):
        self.assert_stored_once(self.together(first_then_node(lose_response), *self.appends())[1])

    def test_each_caller_inherits_the_outcome_of_the_whole_request(self):
        unknown, refused = replog.OutcomeUnknownError, replog.UnavailableError
        too_few = Reply(200, {"Content-Type": "application/json"}, b'{"results":[{"status":204,"offset":"1"}]}')
        for reply, kind in (None, unknown), (Reply(504), unknown), (too_few, unknown), (Reply(429), refused):
            _, futures = self.together(lambda _, reply=reply: reply, *self.appends(), patience=0)
            errors = [future.exception(WAIT) for future in futures]
            self.assertEqual([(type(one), one.stream) for one in errors], [(kind, name) for name in self.names[:3]])

    def test_a_result_of_503_is_repeated(self):
        result = {"status": 503, "retryAfter": 0, "problem": {"type": "urn:replog:problem:overloaded", "status": 503}}
        busy = Reply(200, {"Content-Type": "application/json"}, json.dumps({"results": [result] * 3}).encode())
        self.assert_stored_once(self.together(first_then_node(lambda _: busy), *self.appends())[1])

    def test_calls_go_alone_for_a_while_if_the_route_is_refused(self):
        problem = {"Content-Type": "application/problem+json"}, b'{"type":"urn:replog:problem:not-found"}'
        replies = [Reply(404, *problem), *map(Reply, (400, 403, 405, 413, 415))]
        for number, reply in enumerate(replies):
            relay, futures = self.together(first_then_node(lambda _, reply=reply: reply), *self.appends(), patience=0)
            for future in futures:
                future.result(WAIT)
            with mock.patch("replog._sharing.Pool.ride", side_effect=AssertionError):
                self.last_client.append(self.names[3], 1)
            self.assertEqual((len(relay.requests), len(shared(relay))), (5, 1))
            self.assertEqual(self.values(self.names[0]), [self.names[0]] * (number + 1))

    def test_appends_get_past_a_proxy_that_answers_the_route_with_a_page(self):
        page = Reply(200, {"Content-Type": "text/html"}, b"<html>")
        _, futures = self.together(lambda one: page if one.path == WRITES else one.forward(), *self.appends())
        self.assert_stored_once(futures)

    def test_creations_go_alone_after_a_proxy_has_failed_their_shared_request(self):
        def answer(request):
            return Reply(503) if request.path == WRITES and b'"create"' in request.body else request.forward()

        names = [f"{self.name}/new/{number}" for number in range(3)]
        client = self.client(self.relay(answer).url, patience=5)
        with mock.patch("replog._sharing.Pool._are_enough", lambda _, waiting: waiting >= 3):
            for future in [background(client.append, name, 1, create=True) for name in names]:
                future.result(WAIT)
        self.assertEqual([self.values(name) for name in names], [[1]] * 3)

    def test_the_route_is_tried_again_later(self):
        relay = self.relay(first_then_node(lambda _: Reply(404), path=WRITES))
        with mock.patch("replog._cluster._TIME_WITHOUT_SHARING", 0):
            self.run_callers(relay.url, 3)
        self.assertGreater(len(shared(relay)), 2)

    def held(self):
        """Returns a relay's function that forwards after an event, and that event."""
        self.addCleanup((release := threading.Event()).set)
        return lambda request: release.wait(WAIT) and request.forward(), release

    def test_a_deadline_ends_only_its_own_call(self):
        answer, release = self.held()
        calls = *self.appends(2), lambda client: client.append(self.names[2], 1, deadline=1)
        relay, (*others, hasty) = self.together(answer, *calls, patience=0)
        self.assertIs(type(hasty.exception(WAIT)), replog.OutcomeUnknownError)
        release.set()
        self.assert_stored_once(others)
        self.assertEqual(len(relay.requests), 1)

    def test_a_call_that_leaves_before_its_request_has_stored_nothing(self):
        answer, release = self.held()
        relay, futures = self.together(answer, *self.appends())
        self.raised(replog.UnavailableError, self.last_client.append, self.names[3], 1, deadline=0.05)
        release.set()
        self.assert_stored_once(futures)
        self.assertEqual((len(relay.requests), self.values(self.names[3])), (1, []))

    def test_calls_leave_when_they_are_as_many_as_those_under_way(self):
        answer, release = self.held()
        relay, futures = self.together(answer, *self.appends())
        futures += [background(call, self.last_client) for call in self.appends(6)[3:]]
        wait_for(lambda: len(relay.requests) == 2)
        release.set()
        self.assert_stored_once(futures)
        self.assertEqual([len(writes) for writes in shared(relay)], [3, 3])

    def test_a_request_that_hangs_holds_up_no_other_call_and_ends_with_the_client(self):
        relay, futures = self.together(first_then_node(Exchange.stay_silent), *self.appends())
        with mock.patch("replog._sharing._SLOW", 0.1):
            self.last_client.append(self.names[3], 1, deadline=WAIT)
        self.last_client.close()
        self.assertEqual({type(future.exception(WAIT)) for future in futures}, {replog.OutcomeUnknownError})
        relay.left.get(timeout=WAIT)


class Asyncio(Blocking):
    is_async = True

    def test_a_cancellation_ends_only_its_own_call_and_the_last_one_ends_the_request(self):
        async def run(relay, cancelled):
            async with replog.AsyncClient(relay.url, token=TOKEN, patience=0) as client:
                tasks = [asyncio.create_task(client.append(name, name)) for name in self.names[:3]]
                await asyncio.to_thread(wait_for, lambda: relay.requests)
                for task in tasks[:cancelled]:
                    task.cancel()
                await asyncio.wait(tasks[:cancelled])
                release.set()
                if cancelled == 3:
                    await asyncio.to_thread(relay.left.get, timeout=WAIT)
                return await asyncio.gather(*tasks[cancelled:])

        answer, release = self.held()
        offsets = asyncio.run(run(relay := self.relay(answer), 1))
        self.assertEqual((offsets, len(relay.requests)), ([self.node.read(name).offset for name in self.names[1:3]], 1))
        asyncio.run(run(self.relay(Exchange.stay_silent), 3))

    def test_calls_that_begin_together_fill_requests_of_128_writes(self):
        async def run():
            async with replog.AsyncClient(relay.url, token=TOKEN) as client:
                await asyncio.gather(*(client.append(f"{self.name}/new/{n}", n, create=True) for n in range(260)))

        relay = self.relay(Exchange.forward)
        asyncio.run(run())
        self.assertEqual([len(writes) for writes in shared(relay)], [128, 128, 4])

    def test_a_burst_has_requests_of_bounded_size(self):
        async def run():
            async with replog.AsyncClient(relay.url, token=TOKEN) as client:
                await asyncio.gather(*(client.append(name, "x" * 15_000) for name in self.names))

        relay = self.relay(Exchange.forward)
        asyncio.run(run())
        self.assertEqual([len(writes) for writes in shared(relay)], [4] * 8)
        self.assertLessEqual(max(len(request.body) for request in relay.requests), 64 * 1024)


class Signals(Test):
    def interrupt_a_shared_request(self, handler):
        """The main thread and another one share a request, during which a signal arrives."""

        def answer(request):
            if request.path == WRITES:
                os.kill(os.getpid(), signal.SIGUSR1)
                handled.wait(WAIT)
            return request.forward()

        def on_signal(*_):
            try:
                handler(client)
            finally:
                handled.set()

        self.fill(self.name)
        handled, self.requests = threading.Event(), (relay := self.relay(answer)).requests
        client = self.client(relay.url, patience=0)
        self.addCleanup(signal.signal, signal.SIGUSR1, signal.signal(signal.SIGUSR1, on_signal))
        with mock.patch("replog._sharing.Pool._are_enough", lambda _, waiting: waiting >= 2):
            other = background(client.append, self.name, "other")
            try:
                client.append(self.name, "main")
            finally:
                other.result(WAIT)

    def test_a_keyboard_interrupt_ends_only_the_call_of_the_main_thread(self):
        def interrupt(_):
            raise KeyboardInterrupt

        self.raised(KeyboardInterrupt, self.interrupt_a_shared_request, interrupt)
        self.assertEqual((sorted(self.values()), len(self.requests)), (["main", "other"], 1))

    def test_a_call_from_a_signal_handler_goes_alone(self):
        self.interrupt_a_shared_request(lambda client: client.append(self.name, "handler", deadline=WAIT))
        self.assertEqual(sorted(self.values()), ["handler", "main", "other"])
        self.assertEqual([request.path for request in self.requests], [WRITES, f"/v1/stream/{self.name}"])
