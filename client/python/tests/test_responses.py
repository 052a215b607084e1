"""However a response is split, cut or forged, a call gets all of it or fails, in bounded memory."""

import gzip
import json
import random
import socket
import sys
import tracemalloc
import unittest
from collections.abc import Iterable
from itertools import chain, pairwise, repeat
from types import FrameType
from unittest import mock
from urllib.parse import parse_qs, urlsplit

from support import Exchange, Reply, Test

import replog
from replog._response import BadResponse, Response

HEADERS = {"Stream-Next-Offset": "1", "Stream-Up-To-Date": "true", "Content-Type": "application/json"}
HEAD = b"HTTP/1.1 200 OK\r\n" + b"".join(f"{name}: {value}\r\n".encode() for name, value in HEADERS.items())
CHUNKED = HEAD + b"Transfer-Encoding: chunked\r\n\r\n"
LIMIT = 1 << 20


def split(data: bytes, draw: random.Random) -> list[bytes]:
    places = draw.sample(range(1, len(data)), min(len(data) - 1, draw.choice((0, 1, 5, 50)))) if data else []
    return [data[start:end] for start, end in pairwise([0, *sorted(places), len(data)]) if end > start]


def forms(body: bytes, draw: random.Random) -> Iterable[bytes]:
    """Yields the body in each framing, plain and packed, also behind an interim response."""
    for data, line in (body, b""), (gzip.compress(body), b"Content-Encoding: gzip\r\n"):
        head = (
            draw.choice((b"", b"HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n"))
            + HEAD
            + line
            + b"Connection: close\r\n"
        )
        chunks = b"".join(b"%x%b\r\n%b\r\n" % (len(one), draw.choice((b"", b";a=b")), one) for one in split(data, draw))
        yield head + b"Content-Length: %d\r\n\r\n" % len(data) + data
        yield head + b"Transfer-Encoding: chunked\r\n\r\n" + chunks + b"0\r\nStream-Next-Offset: 2\r\n\r\n"
        yield head + b"\r\n" + data


def parsed(parts: Iterable[bytes]) -> Response:
    response = Response(has_body=True, max_bytes=LIMIT)
    for part in chain(parts, [b""]):
        if not response.is_whole:
            response.feed(part)
    return response


class Parser(unittest.TestCase):
    def test_a_split_at_any_byte_changes_nothing_and_a_cut_there_is_noticed(self) -> None:
        body = json.dumps(list(range(20))).encode()
        for seed in range(5):
            for whole in forms(body, random.Random(seed)):
                shows_cut = not whole.endswith(b"close\r\n\r\n" + body)
                for place in range(1, len(whole)):
                    response = parsed([whole[:place], whole[place:]])
                    self.assertEqual((response.content, response.headers["stream-next-offset"]), (body, "1"), seed)
                    if shows_cut or place < len(whole) - len(body):
                        self.assertRaises(BadResponse, parsed, [whole[:place]])

    def test_the_parser_runs_no_python_code_in_which_it_could_swallow_an_interrupt(self) -> None:
        def note(frame: FrameType, event: str, _: object) -> None:
            if event == "call":
                called.add(frame.f_code.co_name)

        called, wholes = set(), list(forms(b"[1]", random.Random(1)))
        sys.setprofile(note)
        try:
            for whole in wholes:
                parsed([whole])
        finally:
            sys.setprofile(None)
        self.assertIn("feed", called)
        self.assertEqual([name for name in called if name.startswith("on_")], [])


class Blocking(Test):
    def serving(self, *responses: Iterable[bytes], **options: object) -> replog.Client:
        """Returns a client whose server sends each part of a response as a packet of its own."""

        def answer(request: Exchange) -> None:
            request.connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            for part in rest.pop(0):
                request.wfile.write(part)

        rest = list(responses)
        return self.client(self.relay(answer).url, **options)

    def test_seeded_cuts_and_splits_change_no_page(self) -> None:
        for seed in range(8):
            draw = random.Random(seed)
            values = [draw.randbytes(draw.choice((1, 100, 40_000))).hex() for _ in range(3)]
            for whole in forms(json.dumps(values).encode(), draw):
                cut = whole[: draw.randrange(draw.choice((200, len(whole))))][: len(whole) - 1]
                page = self.serving(split(cut, draw), split(whole, draw)).read("a")
                self.assertTrue((page.values, page.offset) == (values, "1"), f"seed {seed}")

    def test_a_response_without_an_end_is_refused_in_bounded_memory(self) -> None:
        def then(head: bytes, part: bytes) -> Iterable[bytes]:
            return chain([head], repeat(part * (16_000 // len(part)), 4000))

        bomb = gzip.compress(bytes(50 * LIMIT))
        cases = [
            ("KiB of headers", then(b"HTTP/1.1 200 ", b"O")),
            ("KiB of headers", then(HEAD + b"Name: ", b"x")),
            ("KiB of headers", then(HEAD, b"Set-Cookie: a=b\r\n")),
            ("KiB of headers", then(b"", b"HTTP/1.1 100 Continue\r\n\r\n")),
            ("KiB of headers", then(CHUNKED + b"1;", b"x")),
            ("KiB of headers", then(CHUNKED + b"0\r\n", b"Trailer: x\r\n")),
            ("more than 1 MiB", then(CHUNKED, b"40\r\n%b\r\n" % bytes(64))),
            ("more than 1 MiB", then(HEAD + b"\r\n", b"x")),
            ("more than 1 MiB", then(HEAD + b"Content-Length: 1000000000000\r\n\r\n", b"x")),
            ("more than 1 MiB", [HEAD + b"Content-Encoding: gzip\r\n\r\n", bomb]),
        ]
        self.enterContext(mock.patch("replog._connection.MAX_BYTES", LIMIT))
        tracemalloc.start()
        self.addCleanup(tracemalloc.stop)
        for number, (text, parts) in enumerate(cases):
            with self.subTest(number):
                client, before = self.serving(parts, patience=0), tracemalloc.get_traced_memory()[0]
                tracemalloc.reset_peak()
                self.assertIn(text, str(self.raised(replog.UnavailableError, client.read, "a")))
                self.assertLess(tracemalloc.get_traced_memory()[1] - before, 4 * LIMIT)

    def test_a_wrong_length_or_encoding_confirms_no_write(self) -> None:
        packed = gzip.compress(b"[1]")
        for rest in (
            b"Content-Length: 2\r\n\r\n[1]",
            b"Content-Length: 4\r\n\r\n[1]",
            b"Content-Length: -3\r\n\r\n[1]",
            b"Content-Length: 3\r\nContent-Length: 2\r\n\r\n[1]",
            b"Content-Length: 3\r\nTransfer-Encoding: chunked\r\n\r\n3\r\n[1]\r\n0\r\n\r\n",
            b"Content-Length: 0\r\n\r\n" + HEAD + b"Content-Length: 0\r\n\r\n",
            b"Transfer-Encoding: chunked\r\n\r\n2\r\n[1]\r\n0\r\n\r\n",
            b"Content-Encoding: br\r\nContent-Length: 3\r\n\r\n[1]",
            b"Content-Encoding: gzip\r\nContent-Length: %d\r\n\r\n%b" % (len(packed) - 1, packed[:-1]),
            b"Content-Encoding: gzip\r\nContent-Length: %d\r\n\r\n%b" % (2 * len(packed), 2 * packed),
        ):
            with self.subTest(rest):
                self.raised(replog.OutcomeUnknownError, self.serving([HEAD + rest], patience=0).append, "a", 1)

    def test_a_watch_refuses_an_endless_line(self) -> None:
        head = b"HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n\r\n"
        watcher = self.serving(chain([head], repeat(bytes(16_000), 4000))).watch()
        self.assertIn("1 MiB", str(self.raised(replog.ReplogError, list, watcher)))

    def test_pages_of_long_messages_shrink_below_the_limit(self) -> None:
        def answer(request: Exchange) -> Reply:
            query = {name: value for name, (value,) in parse_qs(urlsplit(request.path).query).items()}
            first, limit = int(query["from"]), int(query["limit"])
            body = json.dumps({"from": first, "messages": texts[first : first + limit]}).encode()
            return Reply(200, {"Content-Type": "application/json"}, body)

        texts = ["x" * 100_000] * 20
        with mock.patch("replog._messages.MAX_BYTES", LIMIT):
            self.assertTrue([one.text for one in self.client(self.relay(answer).url).read_messages(0)] == texts)


class Asyncio(Blocking):
    is_async = True
