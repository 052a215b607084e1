"""A commit stores all its writes or none, once, and `job.finish` adds a job's position to it."""

import asyncio
import json
import threading
from datetime import date
from functools import partial

from support import TOKEN, URL, WAIT, Exchange, OnLoop, Reply, Test, ask_node, background, first_then_node, wait_for
from test_jobs import Workers, lose_response, problem

import replog
from replog import BEGINNING, Expect, Position, Write


class Blocking(Test):
    def setUp(self):
        super().setUp()
        self.a, self.b, self.c = (f"{self.name}/{one}" for one in "abc")

    def test_it_stores_each_kind_of_write_with_one_request(self):
        self.fill(self.a, 1)
        end, relay = self.node.info(self.a).offset, self.relay(Exchange.forward)
        text, empty = f"{self.name}/text", f"{self.name}/empty"
        offsets = self.client(relay.url, encoder=str).commit(
            [
                Write(self.b, [date(2027, 1, 2), [3]], at=BEGINNING, create={"ttl": 59.5}, close=True),
                Write(self.c, b"\x00\xff", create=True),
                Write(text, "\xe4", create={"content_type": "text/plain"}),
                Write(empty, create=True),
                Expect(self.a, end),
                Position(self.a, "reader", BEGINNING, end),
            ]
        )
        pages = [self.node.read(name) for name in (self.b, self.c, text, empty, self.a)]
        self.assertEqual(offsets, [*(page.offset for page in pages), end])
        expected = [["2027-01-02", [3]], b"\x00\xff", b"\xc3\xa4", b"", [1]]
        self.assertEqual([page.values or page.data for page in pages], expected)
        self.assertEqual((pages[0].closed, self.node.info(self.b).ttl, len(relay.requests)), (True, 60, 1))
        self.assertEqual(self.node.pools.show("reader", self.a).appends, 0)

    def test_a_refusal_names_each_failed_write_and_stores_nothing(self):
        self.fill(self.a, 1)
        self.fill(self.c, closes=True)
        new, commit = f"{self.name}/new", self.client().commit
        writes = [
            Write(new, [1], create=True),
            Write(self.a, [2], at=BEGINNING),
            Write(self.b, [3]),
            Write(self.c, [4]),
        ]
        error = self.raised(replog.OffsetMismatchError, commit, writes)
        kinds = {1: replog.OffsetMismatchError, 2: replog.NotFoundError, 3: replog.StreamClosedError}
        self.assertEqual({index: type(one) for index, one in error.failed.items()}, kinds)
        self.assertEqual((error.stream, error.problem["offset"]), (self.a, self.node.info(self.a).offset))
        for index in kinds:
            self.assertIn(f"write {index} to {writes[index].stream}: ", str(error))
        self.raised(replog.NotFoundError, self.node.read, new)
        self.raised(replog.StreamClosedError, commit, writes[3:])

    def test_after_a_lost_response_it_is_stored_once(self):
        self.fill(self.b)
        relay, start = self.relay(first_then_node(lose_response)), self.node.info(self.b).offset
        offsets = self.client(relay.url).commit([Write(self.a, [1], create=True), Write(self.b, [2], at=start)])
        self.assertEqual(offsets, [self.node.info(self.a).offset, start])
        self.assertEqual((self.values(self.a), self.values(self.b)), ([1], [2]))
        self.assertEqual(["producer" in one for one in json.loads(relay.requests[1].body)["writes"]], [False, True])

    def test_a_chain_of_commits_notices_a_rival_behind_a_lost_response(self):
        def lose_and_sell(request):
            request.forward()
            self.node.append(self.a, "rival")

        self.fill(self.a)
        commit = self.client(self.relay(first_then_node(lose_and_sell)).url).commit
        [offset] = commit([Write(self.a, ["first"], at=BEGINNING)])
        self.raised(replog.OffsetMismatchError, commit, [Write(self.a, ["second"], at=offset)])
        self.assertEqual(self.values(self.a), ["first", "rival"])

    def test_commits_do_not_push_a_key_out_of_its_stream(self):
        client = self.client()
        client.append(self.a, "delivery", key="delivery-1", create=True)
        relay = self.relay(Exchange.forward)
        commit = self.client(relay.url).commit
        for _ in range(20):
            commit([Write(self.b, [1], create=True), Write(self.a, [-1])])
        producers = [json.loads(request.body)["writes"][1]["producer"] for request in relay.requests]
        self.assertEqual([(one["id"], one["seq"]) for one in producers], [(producers[0]["id"], n) for n in range(20)])

    def test_a_key_is_that_of_an_append_and_covers_all_writes(self):
        end = self.node.append(self.b, 2, key="\xe4 7", create=True)
        writes = [Write(self.b, [2]), Write(self.a, [1], create=True)]
        self.assertEqual(self.client().commit(writes, key="\xe4 7"), [end, BEGINNING])
        self.raised(replog.NotFoundError, self.node.read, self.a)

    def test_a_commit_that_creates_all_its_streams_is_stored_once(self):
        mishaps = {
            "dropped": lambda request, name: None,
            "deleted": lambda request, name: request.forward() and self.node.delete(name),
            "closed": lambda request, name: request.forward() and self.node.close_stream(name) and None,
        }
        for kind, mishap in mishaps.items():
            relay = self.relay(first_then_node(partial(mishap, name=(name := f"{self.name}/{kind}"))))
            self.client(relay.url).commit([Write(name, [1], create=True), Write(self.c, [kind], create=True)])
        self.raised(replog.NotFoundError, self.node.read, f"{self.name}/deleted")
        self.assertEqual((self.values(f"{self.name}/dropped"), self.values(self.c)), ([1], list(mishaps)))

    def test_a_refused_route_does_not_look_like_a_missing_stream(self):
        for reply in problem(404, "not-found", "no route"), Reply(405):
            client = self.client(self.relay(lambda _, reply=reply: reply).url)
            self.assertIn("a proxy", str(self.raised(replog.ReplogError, client.commit, [Write(self.a, [1])])))

    def test_bad_writes_are_refused_without_a_request(self):
        commit = self.client((relay := self.relay(Exchange.forward)).url).commit
        for write in (
            {"stream": self.a, "append": [1]},
            Write(self.a, {"one": "value"}),
            Write(self.a, "text"),
            Write(self.a, [date.today()]),
            Write(self.a, [1], create={"tll": 1}),
            Write(self.a, [1], key=1.5),
            Expect(self.a, None),
            Position(self.a, "reader", None, BEGINNING),
        ):
            self.raised(TypeError, commit, [write])
        for write in Write(self.a), Write(self.a, [1], at=""), Write(self.a, b"", create=True):
            self.raised(ValueError, commit, [write])
        self.assertEqual(relay.requests, [])

    def test_it_follows_the_earlier_values_of_a_producer(self):
        client = self.client()
        producer = client.producer(self.a, create=True)
        (OnLoop(producer, self.loop) if self.is_async else producer).send(1)
        client.commit([Write(self.a, [2])])
        self.assertEqual(self.values(self.a), [1, 2])


class Asyncio(Blocking):
    is_async = True

    def test_commits_and_appends_keep_their_order_in_each_stream(self):
        async def write():
            async with replog.AsyncClient(URL, token=TOKEN) as client:
                await asyncio.gather(
                    client.append(self.a, 1),
                    client.commit([Write(self.a, [2]), Write(self.b, [2])]),
                    client.append(self.b, 3),
                    client.commit([Write(self.b, [4]), Write(self.a, [4]), Position(self.a, "r", "-1", "-1")]),
                    client.append(self.a, 5),
                )

        self.fill(self.a)
        self.fill(self.b)
        asyncio.run(asyncio.wait_for(write(), WAIT))
        self.assertEqual((self.values(self.a), self.values(self.b)), ([1, 2, 4, 5], [2, 3, 4]))


class Finish(Workers):
    def setUp(self):
        super().setUp()
        self.out = f"out/{self.name}"
        self.fill(self.name, "job")
        self.fill(self.out)

    def finish(self, job, *writes):
        result = job.finish(writes)
        return asyncio.run_coroutine_threadsafe(result, self.loop).result() if self.is_async else result

    def run_once(self, handler, answer=Exchange.forward, **options):
        """Returns the paths of the worker's requests between its first two claims."""
        relay = self.relay(answer)
        self.start(handler, relay.url, **options)
        wait_for(lambda: sum("/claims/" in one.path for one in relay.requests) > 1)
        return [one.path for one in relay.requests if "/claims/" not in one.path]

    def test_a_handler_can_decide_again_and_nothing_follows_its_finish(self):
        def handler(job):
            self.raised(replog.OffsetMismatchError, self.finish, job, Write(self.out, ["stale"], at=BEGINNING))
            results.extend(self.finish(job, Write(self.out, ["effect"], at=end)))
            for call, argument in (job.defer, 1), (job.park, "why"), (job.finish, []):
                self.raised(RuntimeError, call, argument)
            job.stop.wait(0.6)  # a renewal would be due
            raise ValueError("afterwards")

        results, end = [], self.node.append(self.out, "first")
        paths = self.run_once(handler, lease=1)
        self.assertEqual(paths[-1], "/v1/writes")
        self.assertEqual((self.values(self.out), results), (["first", "effect"], [self.node.info(self.out).offset]))
        self.assertEqual(self.pool().appends, 0)
        self.assertEqual(
            [one.partition(": ")[2] for one in self.warnings],
            ["the job is done, but its handler has then failed: ValueError: afterwards"],
        )

    def test_of_a_frozen_worker_and_its_successor_exactly_one_commits(self):
        def freeze(request):
            if "/claims/" not in request.path:
                thawed.wait(WAIT)
            return request.forward()

        def frozen(job):
            begun.set()
            errors.append(self.raised(replog.JobLostError, self.finish, job, Write(self.out, ["frozen"], at=BEGINNING)))
            raise errors[0]

        begun, thawed, errors = threading.Event(), threading.Event(), []
        paths = background(self.run_once, frozen, freeze, lease=1)
        begun.wait(WAIT)
        self.start(lambda job: self.finish(job, Write(self.out, ["successor"])))
        self.await_done()
        thawed.set()
        paths.result(WAIT)
        self.assertEqual((self.values(self.out), len(errors)), (["successor"], 1))
        self.assertEqual([one for one in self.warnings if "has failed" in one or "then failed" in one], [])

    def test_after_a_lost_response_the_job_is_done_and_has_not_failed(self):
        results = []
        paths = self.run_once(
            lambda job: results.append(self.finish(job, Write(self.out, ["effect"]))),
            first_then_node(lose_response, path="/writes"),
        )
        self.assertEqual((paths, results, self.warnings), (["/v1/writes"] * 2, [[BEGINNING]], []))
        self.assertEqual((self.values(self.out), self.pool().appends), (["effect"], 0))

    def test_a_swallowed_unknown_outcome_does_not_end_the_job(self):
        self.run_once(
            lambda job: self.raised(replog.OutcomeUnknownError, self.finish, job, Write(self.out, ["effect"])),
            first_then_node(lambda _: problem(500, "internal", "broken"), path="/writes"),
            pause=lambda _: 900,
        )
        self.assertEqual(self.await_state("failing").error, "the outcome of job.finish is unknown")

    def test_a_deleted_job_stores_nothing(self):
        def handler(job):
            ask_node("DELETE", f"/v1/stream/{self.name}")
            self.finish(job, Write(self.out, ["effect"]))

        self.assertEqual((self.run_once(handler), self.values(self.out)), (["/v1/writes"], []))
        self.await_warning("job.finish has stored nothing")


class AsyncFinish(Finish):
    is_async = True

    def test_a_forgotten_await_fails_the_job(self):
        self.run_once(lambda job: job.finish([Write(self.out, ["effect"])]).close(), pause=lambda _: 900)
        self.assertEqual(self.await_state("failing").error, "the handler has not awaited job.finish")
