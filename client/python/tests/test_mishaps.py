"""A mishap ends no worker, and no follower that has an error handler."""

import asyncio
import time
from unittest import mock

from support import TOKEN, URL, WAIT, Reply, Test, ask_node, background, first_then_node, values_of, wait_for

import replog


def tokens(*answers):
    """Returns a token function that gives these answers, and then the right one."""
    rest = list(answers)

    def token():
        answer = rest.pop(0) if rest else TOKEN
        if isinstance(answer, Exception):
            raise answer
        return answer

    return token


def statuses(*numbers):
    return [lambda _, number=number: Reply(number) for number in numbers]


def not_master(_):
    body = b'{"type":"urn:replog:problem:not-master","title":"This node is not the master","status":421}'
    return Reply(421, {"Content-Type": "application/problem+json"}, body)


class Blocking(Test):
    def test_each_new_cause_of_an_outage_is_reported_once(self):
        self.fill(self.name, 1)
        answers = statuses(502, 502, 504, 504)
        relay = self.relay(first_then_node(lambda _: Reply(502, {"Retry-After": "1.1"}), *answers))
        self.assertEqual(self.client(relay.url).read(self.name).values, [1])
        self.assertRegex(
            "\n".join(self.warnings),
            r"\Awaiting for the cluster: .*502\)\nthe outage has a new cause: .*504\)\nthe cluster is back\Z",
        )

    def finish_one_job(self, client, handler=lambda job: None):
        """Returns the attempts that the handler has seen."""
        attempts = []
        work = background(client.work, "pool", self.name, lambda job: (attempts.append(job.attempt), handler(job)))
        wait_for(lambda: work.done() or ask_node("GET", f"/v1/readers/pool/{self.name}").body.strip() != b"-1")
        client.close()
        work.result(WAIT)
        return attempts

    def test_a_follower_with_a_handler_asks_a_failing_token_function_again(self):
        self.fill(self.name, 1, closes=True)
        failure, errors = OSError("the backend is away"), []
        client = self.client(token=tokens(failure, "<html>Log in</html>", "expired", "expired"))
        self.assertEqual(values_of(client.follow(self.name, on_error=errors.append)), [1])
        self.assertEqual([type(error) for error in errors], [replog.TokenError, replog.TokenError, replog.ReplogError])
        self.assertIs(errors[0].__cause__, failure)
        self.assertEqual(errors[2].status, 401)

    def test_a_follower_without_a_handler_raises_the_error_of_the_token_function(self):
        self.raised(KeyError, list, self.client(token=tokens(KeyError())).follow(self.name))

    def test_an_error_of_another_client_in_the_token_function_proves_nothing(self):
        self.raised(replog.TokenError, self.client(token=tokens(replog.NotFoundError("x"))).delete, self.name)

    def test_logged_out_or_a_wrong_fixed_token_ends_followers_and_workers(self):
        client = self.client(token=tokens(replog.LoggedOutError(), replog.LoggedOutError()))
        self.raised(replog.LoggedOutError, list, client.follow(self.name, on_error=self.fail))
        self.raised(replog.LoggedOutError, client.work, "pool", self.name, self.fail)
        client = self.client(token="wrong")
        self.raised(replog.ReplogError, list, client.follow(self.name, on_error=self.fail))
        self.raised(replog.ReplogError, client.work, "pool", self.name, self.fail)

    def test_a_follower_outlasts_a_proxy(self):
        self.fill(self.name, 1, closes=True)
        errors = []
        client = self.client(self.relay(first_then_node(*statuses(404, 524, 408, 404, 200), path="/poll")).url)
        self.raised(replog.ReplogError, list, client.follow(self.name, on_error=self.fail))  # the URL may be wrong
        client.read(self.name)
        self.assertEqual(values_of(client.follow(self.name, on_error=errors.append)), [1])
        self.assertEqual([error.status for error in errors], [404, None])

    def test_a_bad_name_or_offset_fails_only_its_stream(self):
        self.fill(self.name, 1, closes=True)
        errors, streams = [], {"a//b": "-1", self.name: "-1", self.name + "/b": "no offset"}
        self.assertEqual(values_of(self.client().follow(streams, on_error=errors.append)), [1])
        self.assertCountEqual([error.stream for error in errors], ["a//b", self.name + "/b"])

    def test_a_worker_outlasts_its_token_function(self):
        self.fill(self.name, 1)
        relay = self.relay(first_then_node(*statuses(401), path="/readers/"))
        client = self.client(relay.url, tokens(OSError("for the claim"), TOKEN, OSError("for the finish")))
        self.assertEqual(self.finish_one_job(client), [1])
        self.await_warning("for the claim")
        self.await_warning("for the finish")

    def test_a_worker_with_a_token_function_outlasts_a_401_that_stays(self):
        bad = self.name + "/bad"
        self.fill(bad, "bad")
        relay = self.relay(lambda one: Reply(401) if one.path == f"/v1/readers/pool/{bad}" else one.forward())
        client, done = self.client(relay.url, tokens()), []
        with mock.patch("replog._work.pause_after", return_value=0):
            work = background(client.work, "pool", self.name, lambda job: done.extend(job.values))
            wait_for(lambda: done)
            self.fill(self.name + "/good", "good")
            wait_for(lambda: work.done() or "good" in done)
            client.close()
            work.result(WAIT)
        self.assertIn("good", done)
        self.assertRegex(self.await_warning("attempt 1 has failed"), f"{bad}.*HTTP 401")

    def test_a_follower_and_a_worker_outlast_a_421_once_the_url_has_served(self):
        self.fill(self.name, 1, closes=True)
        errors, relay = [], self.relay(not_master)
        client = self.client(relay.url)
        self.raised(replog.UnavailableError, list, client.follow(self.name, on_error=self.fail))
        self.raised(replog.UnavailableError, client.work, "pool", self.name, self.fail)
        relay.answer = first_then_node(not_master, not_master, path="/poll")
        client.read(self.name)
        self.raised(replog.UnavailableError, list, client.follow(self.name))
        self.assertEqual(values_of(client.follow(self.name, on_error=errors.append)), [1])
        self.assertEqual([error.status for error in errors], [421])
        relay.answer = first_then_node(not_master, path="/claims/")
        self.assertEqual(self.finish_one_job(client), [1])
        self.await_warning("HTTP 421")

    def test_a_worker_outlasts_a_proxy(self):
        self.fill(self.name, 1)
        claims = first_then_node(*statuses(524), lambda _: Reply(204, body=b""), *statuses(404, 200))
        finishes = first_then_node(*statuses(522, 404, 412))
        relay = self.relay(lambda request: (claims if "/claims/" in request.path else finishes)(request))
        self.assertEqual(self.finish_one_job(self.client(relay.url)), [1])

    def test_a_worker_outlasts_an_error_that_has_no_text(self):
        def handler(job):
            if job.attempt == 1:
                raise ValueError(10**5000)

        self.fill(self.name, 1)
        self.assertEqual(self.finish_one_job(self.client(), handler), [1, 2])


class Asyncio(Blocking):
    is_async = True

    def test_a_job_that_blocks_the_loop_to_its_end_is_finished(self):
        self.fill(self.name, 1)
        client, attempts = self.client(), []

        async def handler(job):
            attempts.append(job.attempt)
            time.sleep(1.5)
            client.drain()

        client.work("pool", self.name, handler, lease=1)
        self.assertEqual(attempts, [1])
        self.assertEqual(
            ask_node("GET", f"/v1/readers/pool/{self.name}").body.decode().strip(), self.node.read(self.name).offset
        )
        self.assertRegex(self.await_warning("the lease has run out"), "event loop was blocked.*`lease` is 1 s")

    def test_a_lost_lease_names_the_blocked_loop(self):
        self.fill(self.name, 1)
        client = self.client()

        async def handler(job):
            client.drain(WAIT)
            time.sleep(1)
            wait_for(lambda: b'"running":0' in ask_node("GET", f"/v1/pools/pool?prefix={self.name}").body)
            await asyncio.Event().wait()

        client.work("pool", self.name, handler, lease=1)
        self.assertRegex(self.await_warning("the lease is lost"), "event loop was blocked.*`lease` is 1 s")

    def test_drain_may_be_awaited_or_not(self):
        async def awaited(client):
            await client.drain()

        async def as_task(client):
            await asyncio.create_task(client.drain())

        async def run(name, drain):
            running, done = asyncio.Event(), []

            async def handler(job):
                running.set()
                await asyncio.sleep(0.1)
                await client.drain()  # a handler must not wait for itself
                done.append(job.values)

            async with replog.AsyncClient(URL, token=TOKEN) as client:
                work = asyncio.create_task(client.work("pool", name, handler))
                await running.wait()
                if drain:
                    await drain(client)
                else:
                    client.drain()
                    await work
                self.assertEqual((done, work.done()), ([[1]], True))

        for number, drain in enumerate([awaited, as_task, None]):
            self.fill(f"{self.name}/{number}", 1)
            asyncio.run(run(f"{self.name}/{number}", drain))
