"""A client in an application: its URL, a node that restarts or freezes, and the application's end."""

import asyncio
from unittest import mock

from support import TOKEN, URL, WAIT, Test, ask_node, background

import replog
from replog._connection import Connection, NoResponse
from replog._request import Request
from replog._response import Response


class Blocking(Test):
    def test_a_url_may_end_with_a_slash(self):
        self.fill(self.name, 1)
        self.assertEqual(self.client(URL + "/").read(self.name).values, [1])

    def test_an_error_has_the_detail_of_the_node(self):
        self.fill(self.name)
        error = self.raised(replog.ReplogError, self.client().append, self.name, b"x")
        self.assertIn(error.problem["detail"], str(error))

    def test_a_message_leaves_a_frozen_master_and_is_stored_once(self):
        frozen = self.relay(lambda request: request.forward() and request.stay_silent())
        start = self.node.append_message("before")
        with mock.patch("replog._messages.Request", lambda *args, **rules: Request(*args, **rules | {"timeout": 1})):
            sequence = self.client([frozen.url, URL]).append_message(self.name, w="majority", key=self.name)
        self.assertEqual([one.sequence for one in self.node.read_messages(start) if one.text == self.name], [sequence])

    def test_a_client_that_was_served_waits_for_a_restart_also_with_another_stream(self):
        (client := self.client()).create(self.name)
        (stored := Response(False, 0)).feed(b"HTTP/1.1 200 OK\r\nStream-Next-Offset: 1\r\n\r\n")
        answers = [*(NoResponse("refused", was_sent=False) for _ in range(3)), stored]
        with mock.patch.object(Connection, "exchange", side_effect=answers):
            self.assertEqual(client.append("another", 1), "1")

    def test_close_ends_no_stream_and_a_later_write_is_not_sent(self):
        (client := self.client()).append(self.name, 1, create=True)
        client.close()
        self.raised(replog.ClientClosedError, client.append, self.name, 2)
        self.raised(replog.ClientClosedError, client.append_message, "a")
        self.assertEqual((self.values(), self.node.read(self.name).closed), ([1], False))

    def test_a_handler_with_yield_finishes_no_job(self):
        def generator(job):
            yield job

        async def async_generator(job):
            yield job

        self.fill(self.name, 1)
        for handler in generator, async_generator:
            self.assertIn("yield", str(self.raised(TypeError, self.client().work, "r", self.name, handler)))
            self.warnings.clear()
            worker = background((client := self.client()).work, "r", self.name, lambda job, call=handler: call(job))
            self.await_warning("TypeError: the handler is a generator")
            client.drain()
            worker.result(WAIT)
        self.assertEqual(ask_node("GET", f"/v1/readers/r/{self.name}").body.strip(), b"-1")

    def test_a_wrapped_exit_fails_only_its_job(self):
        def handler(_):
            raise ValueError("bad job") from SystemExit(2)

        self.fill(self.name, 1)
        worker = background((client := self.client()).work, "r", self.name, handler)
        self.assertIn("attempt 1 has failed", self.await_warning("bad job"))
        client.close()
        worker.result(WAIT)

    def test_a_worker_ends_although_its_handler_wraps_the_interruption(self):
        def handler(_):
            raise RuntimeError("wrapped") from KeyboardInterrupt()

        self.fill(self.name, 1)
        self.assertIs(type(background(self.client().work, "r", self.name, handler).exception(WAIT)), KeyboardInterrupt)
        self.assertEqual([one for one in self.warnings if self.name in one], [])


class Asyncio(Blocking):
    is_async = True

    def test_a_worker_ends_although_its_handler_wraps_the_interruption(self):
        async def run():
            async def handler(_):
                worker.cancel()
                try:
                    await asyncio.sleep(WAIT)
                except asyncio.CancelledError as error:
                    raise RuntimeError("wrapped") from error

            asyncio.get_running_loop().set_exception_handler(lambda *_: None)  # or it would print the wrapped error
            async with replog.AsyncClient(URL, token=TOKEN) as client:
                worker = asyncio.create_task(client.work("r", self.name, handler))
                await asyncio.wait([worker], timeout=WAIT)
                return worker.cancelled()

        self.fill(self.name, 1)
        self.assertTrue(asyncio.run(run()))
