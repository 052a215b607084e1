"""Values and keys keep their meaning, and one bad value fails only its stream."""

import json
import sys
import uuid
from datetime import datetime
from decimal import Decimal

from support import WAIT, Test, ask_node, background, values_of, wait_for

import replog

LONG_NUMBER = b"1" * 4400


class Blocking(Test):
    def test_what_would_lose_its_meaning_is_refused(self):
        self.fill(self.name)
        client = self.client()
        for value in {"total": float("nan")}, [float("inf")], {1: "a", "1": "b"}, [{None: 1, "null": 2}]:
            self.raised(ValueError, client.append, self.name, value)
        self.raised(TypeError, client.append, self.name, {1, 2})
        for key in True, 1.5, []:
            self.assertIn("key", str(self.raised(TypeError, client.append, self.name, 1, key=key)))
        self.raised(ValueError, client.append, self.name, 1, key=b"")
        self.raised(ValueError, client.append, self.name, 1, key="")
        self.assertEqual(self.values(), [])

    def test_what_keeps_its_meaning_is_stored(self):
        client = self.client()
        client.append(self.name, {1: "a", None: (2**70, "👋")}, create=True, key=b"bytes")
        client.append_all(self.name, (number for number in (1, 2)))
        self.assertEqual(self.values(), [{"1": "a", "null": [2**70, "👋"]}, 1, 2])

    def test_append_all_refuses_one_value_that_is_iterable(self):
        self.fill(self.name)
        for value in "ab", b"ab", bytearray(b"ab"), {"item": "book"}:
            self.assertIn("use append", str(self.raised(TypeError, self.client().append_all, self.name, value)))
        self.client().append_all(self.name, {"item": "book"}.values())
        self.assertEqual(self.values(), ["book"])

    def test_false_means_no_key(self):
        client = self.client()
        for _ in range(2):
            client.append(self.name, 1, key=False, create=True)
        self.assertEqual(self.values(), [1, 1])
        self.assertEqual(len({client.append_message("a", key=key) for key in ("", "", False, False)}), 4)

    def test_an_encoder_converts_other_types(self):
        class Encoder(json.JSONEncoder):
            def default(self, value):
                return str(value)

        self.fill(self.name)
        value = [datetime(2030, 1, 2, 3, 4), Decimal("1.10"), uuid.UUID(int=1)]
        self.assertIn("encoder", str(self.raised(TypeError, self.client().append, self.name, value)))
        self.client(encoder=str).append(self.name, value)
        self.client(encoder=Encoder).append_all(self.name, [value])
        self.assertEqual(self.values(), [["2030-01-02 03:04:00", "1.10", "00000000-0000-0000-0000-000000000001"]] * 2)

    def test_a_uuid_or_an_integer_is_a_key(self):
        client, key = self.client(), uuid.uuid4()
        for number, one in enumerate([key, str(key), 0, "0", "k" * 200]):
            client.append(self.name, number, key=one, create=True)
        self.assertEqual(self.values(), [0, 2, 4])
        self.assertEqual(client.append_message("a", key=key), client.append_message("a", key=str(key)))
        error = self.raised(replog.ReplogError, client.append, self.name, 5, key="ü" * 34)
        self.assertIn("key has 204 bytes", str(error))

    def test_a_value_that_python_cannot_decode_fails_only_its_stream_in_a_follower(self):
        bad, good = self.name + "/bad", self.name + "/good"
        self.fill(bad, "before", {"messages": ['"]}']}, LONG_NUMBER, "after", closes=True)
        self.fill(good, {"messages": [[1]]}, closes=True)
        client, errors = self.client(), []

        pages = list(client.follow([bad, good], on_error=errors.append))
        self.assertEqual(values_of(page for page in pages if page.stream == good), [{"messages": [[1]]}])
        self.assertEqual(values_of(page for page in pages if page.stream == bad), ["before", {"messages": ['"]}']}])
        [error] = errors
        self.assertEqual((type(error), error.stream), (replog.DecodeError, bad))
        self.assertRegex(str(error), f"{bad}.*4400 digits")
        self.assertEqual(values_of(client.follow({bad: error.problem["resumeOffset"]})), ["after"])
        self.assertEqual(self.raised(replog.DecodeError, list, client.follow(bad)).stream, bad)
        self.assertEqual(self.raised(replog.DecodeError, client.read, bad).stream, bad)

    def test_the_deepest_value_of_a_node_ends_no_follower(self):
        self.fill(self.name + "/good", "good", closes=True)
        self.fill(self.name)
        for depth in 100_000, 5000, sys.getrecursionlimit() - 5, 500:
            if ask_node("POST", f"/v1/stream/{self.name}", b"[" * depth + b"]" * depth).status == 204:
                break
        self.node.close_stream(self.name)
        errors = []
        values = values_of(self.client().follow([self.name, self.name + "/good"], on_error=errors.append))
        self.assertIn("good", values)
        self.assertIn((len(values), [type(error) for error in errors]), [(2, []), (1, [replog.DecodeError])])

    def test_a_value_that_python_cannot_decode_fails_only_its_stream_in_a_worker(self):
        self.fill(self.name + "/bad", "before", LONG_NUMBER, "after")
        client, done = self.client(), []
        work = background(client.work, "pool", self.name, lambda job: done.extend(job.values), limit=10)
        self.assertRegex(self.await_warning("has failed"), f"{self.name}/bad.*4400 digits")
        self.fill(self.name + "/good", "good")
        wait_for(lambda: len(done) == 2)
        wait_for(lambda: b"4400 digits" in ask_node("GET", f"/v1/pools/pool?prefix={self.name}").body)
        client.drain()
        work.result(WAIT)
        self.assertCountEqual(done, ["before", "good"])


class Asyncio(Blocking):
    is_async = True
