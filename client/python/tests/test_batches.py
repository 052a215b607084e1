"""A producer stores each value once and in order, with few requests and bounded memory, and hides no failure."""

import asyncio
import gc
import json
import random
import signal
import subprocess
import sys
import threading
import tracemalloc
from contextlib import suppress
from itertools import count
from unittest import mock

from support import TOKEN, URL, WAIT, Exchange, OnLoop, Reply, Test, background, first_then_node, wait_for

import replog


class Held(Test):
    def held_relay(self, then=Exchange.forward):
        """Returns a relay whose requests wait for `self.release`."""
        self.release = threading.Event()
        self.addCleanup(self.release.set)
        self.fill(self.name)
        return self.relay(lambda request: self.release.wait(WAIT) and then(request))


class Blocking(Held):
    def producer(self, client, name=None, **options):
        producer = client.producer(name or self.name, **options)
        return OnLoop(producer, self.loop) if self.is_async else producer

    def test_the_first_value_leaves_at_once_and_the_next_ones_share_an_append(self):
        relay = self.held_relay()
        producer = self.producer(self.client(relay.url))
        values = [[0], *range(1, 298), {"a": [None, "ž"]}, []]
        producer.send(values[0])
        wait_for(lambda: relay.requests)
        for value in values[1:]:
            producer.send(value)
        self.release.set()
        producer.close()
        self.assertEqual((self.values(), len(relay.requests), self.node.read(self.name).closed), (values, 2, False))
        self.assertIn("closed", str(self.raised(replog.ReplogError, producer.send, 1)))
        wait_for(lambda: "replog-producer" not in [thread.name for thread in threading.enumerate()])

    def test_text_and_bytes_are_joined_in_a_stream_with_its_settings(self):
        text = self.producer(self.client(), create={"content_type": "text/plain", "ttl": 600})
        binary = self.producer(self.client(), self.name + "/bytes", create=True)
        text.send("")
        text.flush()
        for value in "ž", b"a", "", "b":
            text.send(value)
        binary.send(data := bytearray(b"ab"))
        data[0] = 0
        text.close()
        binary.close()
        self.node.create(self.name, "text/plain", ttl=600)  # fails with other settings
        self.assertEqual([self.node.read(self.name + end).data for end in ("", "/bytes")], ["žab".encode(), b"ab"])

    def test_a_producer_without_values_leaves_a_stream_with_its_settings_or_the_one_that_exists(self):
        client = self.client()
        self.producer(client, create={"content_type": "text/plain", "ttl": 600}).close()
        self.node.create(self.name, "text/plain", ttl=600)  # fails with other settings
        self.producer(client, create=True).close()
        refused = self.producer(client, self.name + "/capped", create={"max_appends": 5})
        self.assertEqual(self.raised(replog.ReplogError, refused.close).status, 409)  # compaction is off

    def test_a_refused_value_does_not_stop_the_producer(self):
        producer = self.producer(self.client(), create=True)
        producer.send(1)
        for value in b"1", {1}:
            self.raised(TypeError, producer.send, value)
        for value in float("nan"), [{"a": {1: 1, "1": 2}}], ({1: 1, "1": 2},):
            self.raised(ValueError, producer.send, value)
        self.raised(ValueError, producer.send, {"\ud83d\ude00": 1, "😀": 2})
        producer.send({1: (2,)})
        producer.close()
        self.assertEqual(self.values(), [1, {"1": [2]}])

    def test_lost_requests_and_responses_double_nothing(self):
        fates = [lambda _: None, lambda one: one.forward() and None, lambda one: one.forward() and Reply(504)]
        turns = count()
        relay = self.relay(lambda request: [*fates, Exchange.forward][next(turns) % 4](request))
        self.fill(self.name)
        producer = self.producer(self.client(relay.url))
        for number in range(300):
            producer.send(number)
            if number % 50 == 0:
                producer.flush()
        producer.close()
        self.assertEqual(self.values(), list(range(300)))

    def test_in_an_outage_the_buffer_fills_and_send_waits(self):
        is_down, accepted = True, 0
        relay = self.relay(lambda request: relay.requests.clear() or (Reply(429) if is_down else request.forward()))
        self.fill(self.name)
        producer = self.producer(self.client(relay.url))
        tracemalloc.start()
        self.addCleanup(tracemalloc.stop)
        for _ in range(400):  # 40 MB
            with suppress(replog.UnavailableError):
                producer.send([accepted, "x" * 100_000], deadline=0)
                accepted += 1
        self.assertEqual(accepted, 42)
        self.assertLess(tracemalloc.get_traced_memory()[0], 12 << 20)
        self.assertEqual(self.raised(replog.OutcomeUnknownError, producer.flush, deadline=0.05).stored, 0)
        waiting = background(producer.send, [accepted, ""])
        is_down = False
        waiting.result(WAIT)
        producer.close()
        self.assertEqual([number for number, _ in self.values()], list(range(43)))

    def test_after_a_failure_nothing_is_sent_and_every_call_raises(self):
        answers = first_then_node(Exchange.forward, lambda _: self.release.wait(WAIT) and Reply(400))
        self.held_relay()
        producer = self.producer(self.client((relay := self.relay(answers)).url))
        producer.send(0)
        producer.flush()
        producer.send(1)
        wait_for(lambda: len(relay.requests) == 2)
        producer.send(2)
        self.release.set()
        self.await_warning("the first 1 of 3 values are surely stored")
        for call in producer.flush, lambda: producer.send(3), producer.close, lambda: producer.send(4):
            error = self.raised(replog.ReplogError, call)
            self.assertEqual((error.status, error.stored), (400, 1))
        self.assertEqual((self.values(), len(relay.requests)), ([0], 2))

    def test_the_error_keeps_its_class(self):
        lost = self.client(self.relay(lambda _: None).url, patience=0)
        for client, kind in (self.client(), replog.NotFoundError), (lost, replog.OutcomeUnknownError):
            (producer := self.producer(client)).send(1)
            self.assertEqual(self.raised(kind, producer.close).stored, 0)

    def test_close_stream_and_delete_flush_first(self):
        client = self.client((relay := self.held_relay()).url)
        producer = self.producer(client, create=True)
        for number in range(40):
            producer.send(number)
        self.raised(replog.UnavailableError, client.delete, self.name, deadline=0.05)
        closing = background(client.close_stream, self.name)
        self.release.set()
        closing.result(WAIT)
        self.assertEqual(self.values(), list(range(40)))
        self.node.delete(self.name)
        producer = self.producer(client, create=True)
        for number in range(40):
            producer.send(number)
        client.delete(self.name)
        producer.close()
        self.assertEqual(relay.requests[-1].method, "DELETE")
        self.raised(replog.NotFoundError, self.values)

    def test_a_failure_that_nobody_has_seen_stops_close_stream_once(self):
        self.fill(self.name)
        client = self.client(self.relay(first_then_node(lambda _: Reply(400))).url)
        self.producer(client).send(1)
        self.await_warning("the producer has stopped")
        self.assertEqual(self.raised(replog.ReplogError, client.close_stream, self.name).stored, 0)
        self.assertFalse(self.node.read(self.name).closed)
        client.close_stream(self.name)

    def test_a_failure_that_nobody_has_seen_does_not_hold_its_values(self):
        for answer in Reply(400), None:
            relay = self.relay(lambda request, answer=answer: request.server.requests.clear() or answer)
            client = self.client(relay.url, patience=0)
            self.warnings.clear()
            tracemalloc.start()
            self.addCleanup(tracemalloc.stop)
            for _ in range(10):
                self.producer(client).send("x" * 900_000)
            wait_for(lambda: sum("the producer has stopped" in one for one in self.warnings) == 10)
            wait_for(lambda: gc.collect() >= 0 and tracemalloc.get_traced_memory()[0] < 2 << 20)
            for _ in range(10):
                self.assertRaises(replog.ReplogError, client.close)

    def test_closing_the_client_raises_if_values_remain_after_its_patience(self):
        client = self.client((relay := self.held_relay()).url, patience=0.1)
        (producer := self.producer(client)).send(1)
        wait_for(lambda: relay.requests)
        self.assertEqual(self.raised(replog.OutcomeUnknownError, client.close).stored, 0)
        self.raised(replog.OutcomeUnknownError, producer.send, 2)

    def test_after_a_flush_the_client_closes_without_an_error(self):
        (producer := self.producer(client := self.client(), create=True)).send(1)
        producer.flush()
        client.close()
        self.raised(replog.ClientClosedError, producer.send, 2)
        producer.close()


class Asyncio(Blocking):
    is_async = True


class Blocks(Held):
    def test_threads_share_a_producer_and_a_block_that_fails_flushes(self):
        def write(who):
            for number in range(500):
                producer.send([who, number, "x" * 3000])

        with self.assertRaises(ZeroDivisionError), self.node.producer(self.name, create=True) as producer:
            for thread in [background(write, who) for who in range(4)]:
                thread.result(WAIT)
            raise ZeroDivisionError
        values = self.values()
        for who in range(4):
            self.assertEqual([number for one, number, _ in values if one == who], list(range(500)))

    def test_the_end_of_the_client_does_not_replace_another_error(self):
        client = replog.Client(self.held_relay().url, token=TOKEN, patience=0.1)
        producer = client.producer(self.name)
        with self.assertRaises(ZeroDivisionError), client:
            producer.send(1)
            raise ZeroDivisionError
        self.await_warning("the first 0 of 1 values")

    def test_cancelled_calls_leave_the_other_values_in_order(self):
        async def run():
            async with replog.AsyncClient(relay.url, token=TOKEN) as client, client.producer(self.name) as producer:
                sends = [asyncio.create_task(producer.send([number, "x" * 100_000])) for number in range(100)]
                flush = asyncio.create_task(producer.flush())
                await asyncio.sleep(0.01)
                for task in flush, *random.Random(1).sample(sends, 50):
                    task.cancel()
                await asyncio.wait([flush])
                self.release.set()
            return [number for number, task in enumerate(sends) if not task.cancelled()]

        relay = self.held_relay()
        sent = asyncio.run(run())
        self.assertLess(len(sent), 100)
        self.assertEqual([number for number, _ in self.values()], sent)

    def test_a_cancelled_block_still_stores_its_values(self):
        async def write(client):
            async with client.producer(self.name, create=True) as producer:
                await producer.send(1)
                asyncio.current_task().cancel()
                await asyncio.sleep(WAIT)

        async def run():
            async with replog.AsyncClient(URL, token=TOKEN) as client:
                await asyncio.wait([task := asyncio.create_task(write(client))])
                await client.close_stream(self.name)
                return task.cancelled()

        self.assertEqual((asyncio.run(run()), self.values()), (True, [1]))

    def test_a_client_keeps_the_latest_1000_failures_that_nobody_has_seen(self):
        async def run():
            client = replog.AsyncClient(URL, token=TOKEN)
            for numbers in range(1), range(1, 1001):
                for number in numbers:
                    await client.producer(f"{self.name}/{number}").send(1)
                await asyncio.to_thread(wait_for, lambda count=numbers.stop: len(self.warnings) == count)
            await client.delete(f"{self.name}/0")
            with self.assertRaises(replog.NotFoundError):
                await client.delete(f"{self.name}/1")
            with self.assertRaises(replog.NotFoundError):
                await client.aclose()

        asyncio.run(run())

    def test_the_end_of_the_event_loop_is_a_failure_if_its_flush_takes_too_long(self):
        producer = replog.AsyncClient(self.held_relay().url, token=TOKEN).producer(self.name)
        with mock.patch("replog._cluster.EXIT_SECONDS", 0.2):
            asyncio.run(producer.send(1))
        self.await_warning("the first 0 of 1 values")
        self.raised(replog.OutcomeUnknownError, asyncio.run, producer.flush())

    def test_the_end_of_the_event_loop_repeats_the_batch_that_it_cancels_and_doubles_nothing(self):
        async def run():
            producer = replog.AsyncClient(relay.url, token=TOKEN).producer(self.name)
            await producer.send(1)
            await asyncio.to_thread(relay.silent.get, timeout=WAIT)
            await producer.send(2)

        self.fill(self.name)
        relay = self.relay(first_then_node(lambda request: request.forward() and request.stay_silent()))
        asyncio.run(run())
        self.assertEqual((self.values(), self.warnings), ([1, 2], []))

    def test_the_end_of_the_event_loop_stores_what_its_last_tasks_send(self):
        async def until_cancelled(producer):
            try:
                await asyncio.sleep(WAIT)
            finally:
                await producer.send("cancelled")

        async def run(last, rounds):
            tasks.append(asyncio.create_task(last(replog.AsyncClient(URL, token=TOKEN).producer(self.name))))
            for _ in range(rounds):
                await asyncio.sleep(0)

        tasks = []
        self.fill(self.name)
        asyncio.run(run(until_cancelled, 1))
        asyncio.run(run(lambda producer: producer.send("last round"), 0))
        self.assertEqual((self.values(), self.warnings), (["cancelled", "last round"], []))

    def test_a_block_that_fails_before_its_first_value_leaves_the_type_open(self):
        client = self.client()
        with suppress(KeyError), client.producer(self.name, create=True):
            raise KeyError
        with client.producer(self.name, create=True) as producer:
            producer.send(b"a")
        self.assertEqual(self.node.read(self.name).data, b"a")

    def test_the_collector_of_cycles_does_not_wait_for_a_producer(self):
        cycle = [self.client(self.held_relay().url).producer(self.name)]
        cycle[0].send(1)
        cycle.append(cycle)
        del cycle
        background(gc.collect).result(WAIT / 2)
        self.release.set()
        wait_for(lambda: self.values() == [1])

    def test_a_token_function_closes_the_client_without_a_wait_for_its_own_sender(self):
        client = replog.Client(URL, token=lambda: client.close())
        client.producer(self.name).send(1)
        self.await_warning("the client is closed")


# Python refuses new threads when the main thread has ended.
NO_THREADS_AT_EXIT = """
import threading
def start(thread, start=threading.Thread.start):
    if not threading.main_thread().is_alive():
        raise RuntimeError("can't create new thread at interpreter shutdown")
    start(thread)
threading.Thread.start = start
"""
HANDLER = """
import logging
class Handler(logging.Handler):
    def emit(self, record):
        producer.send(record.getMessage())
    def close(self):
        producer.send("closed")
        producer.flush()
logging.basicConfig(level=logging.DEBUG, handlers=[Handler()])
"""


class Programs(Held):
    def command(self, url, source, first=""):
        start = f"client = replog.Client({url!r}, token={TOKEN!r})\nproducer = client.producer({self.name!r})\n"
        return [sys.executable, "-W", "ignore", "-c", f"{first}\nimport replog\n{start}{source}"]

    def run_program(self, *parts):
        return subprocess.run(self.command(*parts), capture_output=True, text=True, timeout=WAIT)

    def assert_stores(self, values, source, first=""):
        self.node.delete(self.name)
        self.fill(self.name)
        run = self.run_program(URL, source, first)
        self.assertEqual((run.returncode, run.stderr, self.values()), (0, "", values))

    def test_a_child_of_multiprocessing_flushes_at_its_end(self):
        child = "import multiprocessing as m\nm.get_context('fork').Process(target=producer.send, args=[1]).start()"
        self.assert_stores([1], child)

    def test_a_task_of_a_pool_stores_the_values_of_a_producer_that_it_drops(self):
        source = f"""
import multiprocessing
def task():
    producer = client.producer({self.name!r})
    for number in range(3000):
        producer.send(number)
with multiprocessing.get_context("fork").Pool(1) as pool:
    pool.apply(task)"""
        self.assert_stores(list(range(3000)), source)

    def test_a_logging_handler_stores_all_lines_and_none_about_its_own_requests(self):
        source = HANDLER + "for number in range(100): logging.info('%s', number)"
        for first in "", NO_THREADS_AT_EXIT:
            self.assert_stores([*map(str, range(100)), "closed"], source, first)

    def test_a_logging_handler_that_waits_for_its_producer_outlasts_an_outage(self):
        self.fill(self.name)
        relay = self.relay(first_then_node(*[lambda _: Reply(429, {"Retry-After": "0.6"})] * 3))
        source = HANDLER + "Handler.emit = lambda _, record: (producer.send(record.getMessage()), producer.flush())\n"
        self.assertEqual(self.run_program(relay.url, source + "logging.info('first')").returncode, 0)
        self.assertEqual(self.values()[0], "first")

    def test_an_exit_gives_up_while_a_logging_handler_is_about_to_send(self):
        source = """
import logging, threading, time
is_emitting = threading.Event()
class Handler(logging.Handler):
    def emit(self, record):
        print(record.getMessage(), flush=True)
        is_emitting.set()
        try:
            while True:  # with the handler's lock
                producer.send(1)
                time.sleep(0.01)
        except replog.ReplogError:
            pass
logging.basicConfig(handlers=[Handler()])
replog._exit._seconds_left = 0.2
producer.send(0)
threading.Thread(target=logging.warning, args=["a line"], daemon=True).start()
is_emitting.wait()"""
        self.assertIn("the program has ended", self.run_program(self.held_relay().url, source).stdout)

    def test_a_thread_that_outlives_the_main_one_stores_its_values_without_a_sender(self):
        source = """
import os
def work():
    threading.main_thread().join()
    producer.send(1)
    os._exit(0)
threading.Thread(target=work).start()"""
        self.assert_stores([1], source, NO_THREADS_AT_EXIT)

    def test_hooks_before_and_after_the_librarys_need_no_flush(self):
        after = "import atexit\natexit.register(lambda: [producer.send(['x' * 100_000, n][n > 49]) for n in range(52)])"
        source = "atexit.register(producer.send, 'before')"
        for first in after, after + NO_THREADS_AT_EXIT:
            self.assert_stores(["before", *["x" * 100_000] * 50, 50, 51], source, first)

    def test_an_exit_that_cannot_flush_in_time_prints_the_loss(self):
        source = "replog._exit._seconds_left = 0.2\nproducer.send(1)"
        printed = self.run_program(self.held_relay().url, source).stderr
        self.assertRegex(printed, r"\A[^\n]*the program has ended[^\n]*0 of 1[^\n]*\n\Z")

    def test_an_event_loop_that_stands_still_at_the_exit_prints_the_loss_at_once(self):
        source = f"""
import asyncio
replog._exit._seconds_left = 3600
producer = replog.AsyncClient({self.held_relay().url!r}).producer({self.name!r})
asyncio.new_event_loop().run_until_complete(producer.send(1))"""
        self.assertRegex(self.run_program(URL, source).stderr, "the program has ended.*0 of 1")

    def test_an_interrupt_ends_the_wait_of_close_and_of_the_exit(self):
        relay = self.held_relay()
        start = "import atexit, signal\nsignal.signal(signal.SIGINT, signal.default_int_handler)\n"
        start += "replog._exit._seconds_left = 3600\nproducer.send(1)\n"
        for source in "print(flush=True)\nclient.close()", "atexit.register(print, flush=True)":
            command, pipe = self.command(relay.url, start + source), subprocess.PIPE
            with subprocess.Popen(command, text=True, stdout=pipe, stderr=pipe) as program:
                self.addCleanup(program.kill)
                program.stdout.readline()
                with suppress(subprocess.TimeoutExpired):
                    program.wait(1)
                self.assertIsNone(program.returncode)
                program.send_signal(signal.SIGINT)
                self.assertIn("the first 0 of 1 values", program.communicate(timeout=WAIT)[1])

    def test_a_signal_handler_closes_the_client_without_a_wait(self):
        url = self.held_relay().url
        for handler in "lambda number, frame: client.close()", "lambda *_: client.close()":
            source = f"import signal\nsignal.signal(15, {handler})\nproducer.send(1)\nsignal.raise_signal(15)"
            run = self.run_program(url, source)
            self.assertEqual((run.returncode, "the first 0 of 1 values" in run.stderr), (1, True))

    def test_a_forked_child_sends_only_its_own_values(self):
        def answer(request):
            if b"child" in request.body:
                self.release.set()
            return self.release.wait(WAIT) and request.forward()

        self.held_relay()
        source = """
import os
for number in range(100):
    producer.send(number)
if child := os.fork():
    os.waitpid(child, 0)
else:
    producer.send("child")
producer.close()
"""
        relay = self.relay(answer)
        self.assertEqual(self.run_program(relay.url, source).stderr, "")
        self.assertIn(["child"], [json.loads(request.body) for request in relay.requests])
        self.assertEqual([value for value in self.values() if value != "child"], list(range(100)))
