"""Jobs that wait or give up, and the calls that show and repair their pool."""

import asyncio
import json
import math
import threading
import time
import unittest
from datetime import UTC, datetime, timedelta, timezone

from support import URL, WAIT, Exchange, Reply, Test, ask_node, background, first_then_node, wait_for

import replog


def problem(status, kind, detail):
    body = {"type": f"urn:replog:problem:{kind}", "status": status, "detail": detail}
    return Reply(status, {"Content-Type": "application/problem+json"}, json.dumps(body).encode())


def lose_response(request):
    request.forward()


def bodies(relay, action):
    sent = [json.loads(one.body) for one in relay.requests if "/leases/" in one.path]
    return [one for one in sent if one["action"] == action]


class Workers(Test):
    def start(self, handler, url=URL, **options):
        """Starts a worker whose handler may block."""
        worker = self.client(url)
        run = (lambda job: asyncio.to_thread(handler, job)) if self.is_async else handler
        work = background(worker.work, "pool", self.name, run, **options)
        self.addCleanup(work.exception, WAIT)
        self.addCleanup(worker.close)
        return work

    def pool(self, **options):
        return self.node.pools.show("pool", self.name, **options)

    def await_state(self, state):
        return wait_for(lambda: next((one for one in self.pool(state=state).behind), None))

    def await_done(self):
        wait_for(lambda: not (pool := self.pool()).appends + pool.deferred + pool.parked)


class Blocking(Workers):
    def test_a_deferred_job_returns_after_its_time_as_a_first_attempt(self):
        def handler(job):
            runs.append((time.time(), job.attempt))
            if len(runs) == 1:
                job.defer(timedelta(seconds=0.3))
            elif len(runs) == 2:
                job.defer(until=datetime.now(UTC) + timedelta(seconds=0.3))
            elif len(runs) == 3:
                job.defer(-5)

        runs = []
        self.fill(self.name, "a")
        self.start(handler, concurrency=2)
        self.await_done()
        times, attempts = zip(*runs, strict=True)
        self.assertEqual((attempts, self.warnings), ((1, 1, 1, 1), []))
        self.assertGreaterEqual(min(times[1] - times[0], times[2] - times[1]), 0.299)

    def test_an_append_wakes_a_job_which_then_has_that_append(self):
        def handler(job):
            seen.append(job.values)
            if "paid" not in job.values:
                job.defer(900, wake_on_append=True)

        seen = []
        self.fill(self.name, "placed")
        self.start(handler)
        self.assertAlmostEqual(self.await_state("deferred").retry_in, 900, delta=WAIT)
        self.node.append(self.name, "paid")
        self.await_done()
        self.assertEqual(seen, [["placed"], ["placed", "paid"]])

    def test_an_error_after_a_defer_is_a_failure_and_a_late_call_raises(self):
        def handler(job):
            jobs.append(job)
            job.defer(900)
            raise ValueError("no item")

        jobs = []
        self.fill(self.name, "a")
        self.start(handler, pause=lambda attempt: 7200 * attempt)
        stream = self.await_state("failing")
        self.assertEqual((stream.error, stream.attempt, self.pool().deferred), ("ValueError: no item", 1, 0))
        self.assertAlmostEqual(stream.retry_in, 7200, delta=WAIT)
        self.assertIn("the handler has ended", str(self.raised(RuntimeError, jobs[0].park, "late")))

    def test_a_job_is_parked_after_its_attempts_until_a_replay(self):
        def handler(job):
            attempts.append(job.attempt)
            if len(attempts) <= 3:
                raise ValueError("down")

        attempts = []
        self.fill(self.name, "a")
        self.start(handler, max_attempts=3, pause=lambda _: 0)
        self.await_state("parked")
        self.assertEqual(self.client().pools.retry("pool", self.name), 1)
        self.await_done()
        self.assertEqual(attempts, [1, 2, 3, 1])

    def test_a_parked_job_can_be_skipped_and_its_pool_forgotten(self):
        self.fill(self.name, "bad")
        worker, pools = self.client(), self.client().pools
        work = background(worker.work, "pool", self.name, lambda job: job.park("no address"))
        stream = self.await_state("parked")
        self.assertEqual((stream.name, stream.from_, stream.error), (self.name, replog.BEGINNING, "no address"))
        self.assertEqual([one.parked for one in pools.list() if one.prefix == self.name], [1])
        skipped = pools.skip("pool", self.name, stream.from_)
        self.assertEqual((skipped.page.values, skipped.offset), (["bad"], self.node.info(self.name).offset))
        self.raised(replog.OffsetMismatchError, pools.skip, "pool", self.name, stream.from_)
        worker.drain()
        work.result(WAIT)
        pools.forget("pool", self.name)
        self.assertNotIn(self.name, [one.prefix for one in pools.list()])

    def test_a_replay_takes_all_pages_and_leaves_deferred_and_deleted_jobs(self):
        def delete_first(request):
            self.node.delete(request.path.removeprefix("/v1/leases/pool/"))
            return request.forward()

        writes = [{"stream": f"{self.name}/{number}", "append": [number], "create": {}} for number in range(121)]
        ask_node("POST", "/v1/writes", json.dumps({"writes": writes}))
        worker = self.client()
        work = background(
            worker.work,
            "pool",
            self.name,
            lambda job: job.park("x") if job.values[0] else job.defer(900),
            concurrency=8,
        )
        wait_for(lambda: ((pool := self.pool()).parked, pool.deferred) == (120, 1))
        worker.drain()
        work.result(WAIT)
        pools = self.client((relay := self.relay(first_then_node(delete_first, path="/leases/"))).url).pools
        self.assertEqual(len(pools.show("pool", self.name, state="parked").behind), 120)
        self.assertEqual(len(relay.requests), 2)
        self.assertEqual(pools.retry("pool", self.name), 119)
        self.assertEqual(((pool := self.pool()).parked, pool.deferred, pool.streams), (0, 1, 119))
        pools.retry_stream("pool", f"{self.name}/0", replog.BEGINNING)
        self.assertEqual(self.pool().deferred, 0)

    def test_a_replay_with_deferred_also_ends_the_timers(self):
        def handler(job):
            runs.append(job.stream)
            if runs.count(job.stream) == 1:
                job.park("x") if job.values[0] else job.defer(900)

        runs, pools = [], self.client().pools
        for number in range(2):
            self.fill(f"{self.name}/{number}", number)
        self.start(handler)
        wait_for(lambda: ((pool := self.pool()).parked, pool.deferred) == (1, 1))
        self.raised(TypeError, pools.retry, "pool", self.name, deferred="false")
        self.assertEqual(pools.retry("pool", self.name, deferred=True), 2)
        wait_for(lambda: len(runs) == 4)

    def test_a_defer_is_repeated_through_an_outage_while_the_lease_is_renewed(self):
        def answer(request):
            if b'"defer"' not in request.body:
                return request.forward()
            if len(bodies(relay, "renew")) < 4:  # longer than the lease, and than the patience of a `fail`
                return problem(503, "no-quorum", "wait")
            return lost.pop()(request) if lost else request.forward()

        lost, runs, relay = [lose_response], [], self.relay(answer)
        self.fill(self.name, "a")
        self.start(lambda job: (runs.append(job.attempt), job.defer(900)), relay.url, lease=2)
        self.await_state("deferred")
        wait_for(lambda: "/claims/" in relay.requests[-1].path)
        self.assertEqual((runs, lost), ([1], []))
        self.assertEqual([one for one in self.warnings if self.name in one and "wait" not in one], [])

    def test_a_refused_wait_is_a_failure_with_that_cause(self):
        self.fill(self.name, "a")
        self.node.set_lifetime(self.name, expires_at=datetime.now(UTC) + timedelta(hours=1))
        self.start(lambda job: job.defer(7200), pause=lambda _: 900)
        self.assertIn("Stream-Expires-At", self.await_state("failing").error)
        self.assertEqual(self.pool().appends, 1)

    def test_after_a_bad_pause_function_the_master_chooses_the_pause(self):
        pauses = [lambda: 1 / 0, lambda: None, lambda: math.nan, lambda: -1]
        for number in range(4):
            self.fill(f"{self.name}/{number}", "a")
        relay = self.relay(Exchange.forward)
        self.start(lambda _: 1 / 0, relay.url, max_attempts=1, pause=lambda _: pauses.pop()())
        wait_for(lambda: self.pool().parked == 4)
        self.assertEqual(["pauseMs" in one for one in bodies(relay, "fail")], [False] * 4)
        self.assertEqual(sum("the pause function has failed" in one for one in self.warnings), 4)

    def test_bad_options_are_refused_at_once(self):
        for kind, options in (ValueError, {"max_attempts": 0}), (TypeError, {"max_attempts": 2.5}):
            self.assertIn(
                "max_attempts", str(self.raised(kind, self.client().work, "pool", self.name, print, **options))
            )
        self.raised(TypeError, self.client().work, "pool", self.name, print, pause=5)


class Asyncio(Blocking):
    is_async = True


class Arguments(unittest.TestCase):
    def test_defer_and_park_check_their_arguments(self):
        job, now = replog.Job("a", [1], b"", "1", False, 0, 1, threading.Event()), datetime.now(UTC)
        for options in {}, {"delay": 1, "until": now}, {"delay": math.nan}, {"until": datetime.now()}:
            self.assertRaises(ValueError, job.defer, **options)
        behind_utc = timezone(-timedelta(hours=1))
        for end in datetime.max.replace(tzinfo=UTC), datetime.max.replace(tzinfo=behind_utc):
            self.assertRaisesRegex(ValueError, "until must", job.defer, until=end)
        for delay in timedelta.max, 10**400, math.inf:
            self.assertRaisesRegex(ValueError, "at most 100 years", job.defer, delay)
        with replog.Client(URL) as client, self.assertRaisesRegex(ValueError, "expires_at must"):
            client.set_lifetime("a", expires_at=end)
        for options in {"delay": "1"}, {"delay": True}, {"delay": now}, {"until": 5}:
            self.assertRaises(TypeError, job.defer, **options)
        self.assertRaises(TypeError, job.park, None)
