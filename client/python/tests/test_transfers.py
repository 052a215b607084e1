"""A long transfer meets no timeout, and leaves nothing in memory."""

import asyncio
import gc
import inspect
import json
import time
import tracemalloc
from contextlib import suppress
from dataclasses import replace
from functools import partial
from unittest import mock
from urllib.parse import parse_qs, urlsplit

from support import TOKEN, URL, Reply, Test, first_then_node

import replog
from replog._request import Request

SIZE = 2_000_000


class Blocking(Test):
    def assert_frees(self, url, call, **options):
        """Without the garbage collector, a cycle keeps its bodies."""

        async def run():
            client = (replog.AsyncClient if self.is_async else replog.Client)(url, token=TOKEN, **options)
            with suppress(replog.ReplogError):
                if inspect.isawaitable(result := call(client)):
                    await result
                del result
            await asyncio.sleep(0)
            traces = tracemalloc.take_snapshot().traces
            return [str(one) for one in traces if one.size > SIZE / 4 and "support.py" not in repr(one.traceback[:])]

        gc.disable()
        tracemalloc.start(3)
        try:
            self.assertEqual(asyncio.run(run()), [])
        finally:
            tracemalloc.stop()
            gc.enable()

    def append(self, client):
        return client.append(self.name, bytes(SIZE), create=True)

    def test_no_body_outlives_its_call(self):
        self.assert_frees(URL, self.append)
        self.assert_frees(URL, lambda client: client.read(self.name))
        self.assert_frees(URL, lambda client: client.append_message("x" * (SIZE // 2)))

    def test_nor_after_a_failure(self):
        self.node.create(self.name, "application/octet-stream")
        for reply in None, Reply(503), Reply(400), Reply(200), Reply(200, is_cut=True):
            for patience in 0, 60:
                with self.subTest(reply=reply, patience=patience):
                    relay = self.relay(first_then_node(lambda _, reply=reply: reply))
                    self.assert_frees(relay.url, self.append, patience=patience)

    def test_nor_after_a_deadline(self):
        relay = self.relay(lambda request: request.stay_silent())
        self.assert_frees(relay.url, lambda client: client.append(self.name, bytes(SIZE), deadline=0.5))

    def test_pages_of_messages_grow_within_a_bound_on_their_bytes(self):
        def answer(request):
            query = {name: value for name, (value,) in parse_qs(urlsplit(request.path).query).items()}
            first, limit = int(query["from"]), int(query["limit"])
            limits.append(limit)
            body = json.dumps({"from": first, "messages": texts[first : first + limit]}).encode()
            return Reply(200, {"Content-Type": "application/json"}, body)

        async def read():
            async with replog.AsyncClient(url) as client:
                return [message async for message in client.read_messages(0)]

        texts, limits, url = ["short"] * 2304 + ["x" * 10_000] * 1000, [], self.relay(answer).url
        messages = asyncio.run(read()) if self.is_async else self.client(url).read_messages(0)
        self.assertEqual([(one.sequence, one.text) for one in messages], list(enumerate(texts)))
        self.assertEqual(limits, [256, 2048, 8192, 256, 256, 256, 256, 256])

    def test_the_timeout_measures_silence_and_a_deadline_the_whole_call(self):
        def trickle(request):
            request.wfile.write(bytes(replace(page, body=bytes(30)))[:-30])
            for _ in range(30):
                time.sleep(0.1)
                request.wfile.write(b"x")

        page = Reply(200, {"Stream-Next-Offset": "1", "Stream-Up-To-Date": "true"})
        client = self.client(self.relay(trickle).url, patience=0)
        with mock.patch("replog._streams.Request", partial(Request, timeout=2)):
            self.assertEqual(client.read("a").data, b"x" * 30)
            self.raised(replog.UnavailableError, client.read, "a", deadline=0.5)


class Asyncio(Blocking):
    is_async = True
