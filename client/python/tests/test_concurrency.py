"""A worker runs several jobs at once, and each job keeps the rules of a single one."""

import asyncio
import itertools
import json
import os
import signal
import sys
import threading
import time
from contextvars import ContextVar
from urllib.parse import parse_qs, urlsplit

from support import TOKEN, URL, WAIT, Exchange, Reply, Test, ask_node, background, wait_for

import replog


class Jobs(Test):
    def add(self, count):
        writes = [{"stream": f"{self.name}/{number}", "append": [number], "create": {}} for number in range(count)]
        self.assertEqual(ask_node("POST", "/v1/writes", json.dumps({"writes": writes})).status, 200)

    def pool(self):
        return json.loads(ask_node("GET", f"/v1/pools/pool?prefix={self.name}").body)

    def assert_released(self, count):
        self.assertEqual([self.pool()[one] for one in ("appends", "running", "failing")], [count, 0, 0])


class Blocking(Jobs):
    def start(self, handler, url=URL, token=TOKEN, **options):
        """Starts a worker whose handler may block."""
        self.worker = self.client(url, token)
        run = (lambda job: asyncio.to_thread(handler, job)) if self.is_async else handler
        return background(self.worker.work, "pool", self.name, run, **options)

    def finish(self, work):
        wait_for(lambda: work.done() or not self.pool()["appends"])
        self.worker.close()
        work.result(WAIT)

    def test_32_places_need_at_most_one_request_for_4_jobs(self):
        self.add(640)
        self.worker, done = self.client((relay := self.relay(Exchange.forward)).url), []
        work = background(self.worker.work, "pool", self.name, lambda job: done.extend(job.values), concurrency=32)
        wait_for(lambda: len(done) >= 640)
        self.finish(work)
        self.assertEqual(sorted(done), list(range(640)))
        self.assertLessEqual(len(relay.requests), 640 / 4)

    def test_finishes_survive_the_loss_of_their_shared_response(self):
        def answer(request):
            reply = request.forward()
            return Reply(502) if request.path == "/v1/writes" and next(shared) == 0 else reply

        self.add(8)
        shared, done = itertools.count(), []
        self.finish(self.start(lambda job: done.extend(job.values), self.relay(answer).url, concurrency=8))
        self.assertEqual((sorted(done), self.warnings), (list(range(8)), []))
        self.assertGreater(next(shared), 0)

    def test_one_place_sends_plain_requests(self):
        self.add(2)
        self.finish(self.start(lambda _: None, (relay := self.relay(Exchange.forward)).url))
        claim = f"/v1/claims/pool?prefix={self.name}&lease=30000&limit=1&wait=2000"
        paths = [request.path.replace("%2F", "/") for request in relay.requests]
        self.assertEqual(paths[0:3:2], [claim, claim])
        self.assertCountEqual(paths[1:4:2], [f"/v1/readers/pool/{self.name}/{number}" for number in range(2)])

    def test_it_claims_only_for_free_places_and_renews_each_lease(self):
        self.add(8)
        relay, release, begun = self.relay(Exchange.forward), threading.Event(), []
        work = self.start(
            lambda job: (begun.append(job.attempt), release.wait(WAIT)), relay.url, concurrency=3, lease=3
        )
        wait_for(lambda: len({request.path for request in relay.requests if b"renew" in request.body}) == 3)
        self.assertEqual((len(begun), self.pool()["running"]), (3, 3))
        self.assertEqual(parse_qs(urlsplit(relay.requests[0].path).query)["pages"], ["3"])
        release.set()
        self.finish(work)
        self.assertEqual(begun, [1] * 8)

    def test_unanswered_finishes_stop_the_claims(self):
        def answer(request):
            if "/claims/" not in request.path:
                release.wait(WAIT)
            return request.forward()

        self.add(12)
        release, done = threading.Event(), []
        work = self.start(done.append, self.relay(answer).url, concurrency=3)
        wait_for(lambda: len(done) >= 6)
        release.wait(0.3)
        self.assertEqual((len(done), self.pool()["running"]), (6, 6))
        release.set()
        self.finish(work)

    def test_a_failure_or_a_time_limit_affects_only_its_job(self):
        def handler(job):
            attempts.append((job.values[0], job.attempt))
            if (job.values[0], job.attempt) == (0, 1):
                raise ValueError("no item")
            if (job.values[0], job.attempt) == (1, 1):
                job.stop.wait(WAIT)

        self.add(4)
        attempts = []
        self.finish(self.start(handler, concurrency=4, time_limit=1))
        self.assertEqual(sorted(attempts), [(0, 1), (0, 2), (1, 1), (1, 2), (2, 1), (3, 1)])

    def test_a_drain_finishes_the_quick_jobs_and_releases_the_slow_ones(self):
        def handler(job):
            if together.wait(WAIT) == 0:
                self.worker.drain(1)
            together.wait(WAIT)
            if job.values[0] % 2:
                job.stop.wait(WAIT)

        self.add(4)
        together = threading.Barrier(4)
        self.start(handler, concurrency=4).result(WAIT)
        self.assert_released(2)

    def test_whatever_a_handler_raises_fails_only_its_job(self):
        def handler(job):
            attempts.append((job.values[0], job.attempt))
            if job.attempt == 1:
                raise errors[job.values[0]]

        errors = SystemExit(2), RecursionError(), BaseException(), BaseExceptionGroup("", [SystemExit()])
        for concurrency in 1, 4:
            self.add(len(errors))
            self.worker, attempts = self.client(), []
            options = {"concurrency": concurrency, "pause": lambda _: 0}
            self.finish(background(self.worker.work, "pool", self.name, handler, **options))
            self.assertEqual(sorted(attempts), [(number, attempt) for number in range(4) for attempt in (1, 2)])

    def test_each_job_begins_in_the_context_of_the_call(self):
        def handler(_):
            seen.append(tenant.get())
            tenant.set("of a job")

        def work(concurrency):
            tenant.set("of the call")
            self.worker.work("pool", self.name, handler, concurrency=concurrency)
            seen.append(tenant.get())

        tenant = ContextVar("tenant")
        for concurrency in 1, 2:
            self.add(8)
            self.worker, seen = self.client(), []
            self.finish(background(work, concurrency))
            self.assertEqual(seen, ["of the call"] * 9)

    def test_renewals_and_finishes_leave_between_handlers_that_block(self):
        def handler(job):
            begun.append((job.values[0], self.pool()["appends"]))
            time.sleep(0.6)

        self.add(8)
        self.worker, begun = self.client(), []
        self.finish(background(self.worker.work, "pool", self.name, handler, concurrency=8, lease=3, time_limit=3))
        self.assertEqual((sorted(number for number, _ in begun), self.warnings), (list(range(8)), []))
        if self.is_async:  # threads run side by side
            self.assertEqual([left for _, left in begun], list(range(8, 0, -1)))

    def test_a_finish_that_may_not_be_stored_ends_the_worker(self):
        self.add(2)
        relay = self.relay(lambda request: request.forward() if "/claims/" in request.path else Reply(403))
        self.assertEqual(self.start(lambda _: None, relay.url, concurrency=2).exception(WAIT).status, 403)

    def test_bad_options_are_refused(self):
        for kind, value in (ValueError, 0), (TypeError, 1.5), (TypeError, True):
            error = self.raised(kind, self.client().work, "pool", self.name, self.fail, concurrency=value)
            self.assertIn("concurrency", str(error))
        error = self.raised(
            replog.ReplogError, self.client().work, "pool", self.name, self.fail, concurrency=2, limit=0
        )
        self.assertIn("limit", str(error))


class Asyncio(Blocking):
    is_async = True

    def test_handlers_that_await_and_then_block_beyond_the_lease_run_once(self):
        async def handler(job):
            runs.extend(job.values)
            await asyncio.sleep(0.2)
            time.sleep(0.22)

        self.add(32)
        self.worker, runs = self.client(), []
        self.finish(background(self.worker.work, "pool", self.name, handler, concurrency=32, lease=6))
        self.assertEqual(sorted(runs), list(range(32)))


class Interruptions(Jobs):
    def test_a_cancelled_worker_stops_its_handlers_and_releases_their_jobs(self):
        async def run():
            async def handler(_):
                try:
                    await together.wait()
                    await asyncio.Event().wait()
                finally:
                    await asyncio.sleep(0.2)
                    ended.append(True)

            together = asyncio.Barrier(4)
            async with replog.AsyncClient(URL, token=TOKEN) as client:
                work = asyncio.create_task(client.work("pool", self.name, handler, concurrency=3))
                await together.wait()
                work.cancel()
                await asyncio.wait([work])
                self.assertEqual((work.cancelled(), len(ended)), (True, 3))

        self.add(3)
        ended = []
        asyncio.run(run())
        self.assert_released(3)

    def interrupt(self, kind, action):
        def handler(job):
            if together.wait(WAIT) == 0:
                action()
            stopped.append(job.stop.wait(WAIT))

        self.add(3)
        together, stopped = threading.Barrier(3), []
        self.raised(kind, self.client().work, "pool", self.name, handler, concurrency=3)
        self.assertEqual(set(stopped), {True})
        self.assert_released(3)
        self.assertEqual([one for one in threading.enumerate() if one.name in ("replog-handler", "replog-finish")], [])

    def test_a_keyboard_interrupt_does_the_same(self):
        self.addCleanup(signal.signal, signal.SIGUSR1, signal.signal(signal.SIGUSR1, signal.default_int_handler))
        self.interrupt(KeyboardInterrupt, lambda: os.kill(os.getpid(), signal.SIGUSR1))

    def test_a_signal_handler_may_exit_the_program_during_a_job(self):
        async def run():
            async with replog.AsyncClient(URL, token=TOKEN) as client:
                await client.work("pool", self.name, handler)

        def handler(_):
            signal.raise_signal(signal.SIGUSR1)

        self.add(1)
        self.addCleanup(signal.signal, signal.SIGUSR1, signal.signal(signal.SIGUSR1, lambda *_: sys.exit()))
        self.raised(SystemExit, self.client().work, "pool", self.name, handler)
        self.assert_released(1)
        self.raised(SystemExit, asyncio.run, run())
        self.assert_released(1)
