"""A write is stored, not stored, or unknown."""

import importlib.util
import os
import random
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from datetime import UTC, datetime
from operator import methodcaller
from unittest import mock

from support import CHECKOUT, PORT, TABLE, TOKEN, URL, Reply, Test, first_then_node, reply_of

import replog

ERRORS = {
    None: type(None),
    "unknown": replog.OutcomeUnknownError,
    "unavailable": replog.UnavailableError,
    "not-found": replog.NotFoundError,
    "gone": replog.GoneError,
    "offset-mismatch": replog.OffsetMismatchError,
    "closed": replog.StreamClosedError,
    "other": replog.ReplogError,
}
CALLS = {
    "append": methodcaller("append", "a", 1),
    "fork": methodcaller("fork", "source", "a"),
    "setLifetime": methodcaller("set_lifetime", "a", ttl=60),
    "zeroTtl": methodcaller("set_lifetime", "a", ttl=0),
    "pastExpiry": methodcaller("set_lifetime", "a", expires_at=datetime.fromtimestamp(0, UTC)),
    "last": methodcaller("read", "a", last=2),
    "limit": methodcaller("read", "a", limit=2),
}


def stored_but(status):
    return lambda request: request.forward() and Reply(status)


class Blocking(Test):
    def test_the_cases_of_all_clients(self):
        cases = [case for case in TABLE["cases"] if not case.get("browser")]
        self.assertTrue(cases)
        alone = [case for case in cases if "refused" in case["attempts"]]  # another case could take the free port
        results = [(case, self.play(case)) for case in alone]
        with ThreadPoolExecutor(8) as threads:
            results += threads.map(lambda case: (case, self.play(case)), [one for one in cases if one not in alone])
        for case, (error, requests) in results:
            with self.subTest(case["name"]):
                self.assertIs(type(error), ERRORS[case["error"]], error)
                self.assertIn(case.get("text", ""), str(error))
                if case["requests"] != "until-patience":
                    self.assertEqual(requests, case["requests"])
                elif case not in alone:
                    self.assertGreaterEqual(requests, 2)

    def play(self, case):
        script, seen, lookup = case["attempts"], [], case.get("lookup", case["call"] == "delete" and "page")

        def answer(request):
            if lookup and request.method in ("GET", "HEAD"):
                return reply_of(lookup)
            seen.append(request)
            if script[len(seen) :] == ["refused"]:
                relay.close()
            return reply_of(script[min(len(seen), len(script)) - 1])

        relay = self.relay(answer)
        if script[0] == "refused":
            relay.close()
        urls = [f"{relay.url}/{number}" for number in range(case.get("urls", 1))]
        short = 3 if case["error"] == "unknown" else 0.3  # that of a write in doubt includes its first attempt
        client = self.client(urls, None, patience=short if case["requests"] == "until-patience" else 60)
        try:
            CALLS.get(case["call"], methodcaller(case["call"], "a"))(client)
            return None, len(seen)
        except replog.ReplogError as error:
            return error, len(seen)
        finally:
            relay.close()

    def test_a_proxy_that_forwards_and_then_fails_doubles_and_hides_nothing(self):
        self.fill(self.name)
        for status in 408, 520, 522, 524:
            self.client(self.relay(first_then_node(stored_but(status))).url).append(self.name, status)
            impatient = self.client(self.relay(stored_but(status)).url, patience=0)
            error = self.raised(replog.OutcomeUnknownError, impatient.append, self.name, -status)
            self.assertEqual((error.status, error.stream), (status, self.name))
        self.assertEqual(self.values(), [408, -408, 520, -520, 522, -522, 524, -524])

    def test_a_proxys_404_creates_no_stream(self):
        client = self.client(self.relay(first_then_node(lambda _: Reply(404))).url)
        self.assertEqual(self.raised(replog.ReplogError, client.append, self.name, 1, create=True).status, 404)
        self.raised(replog.NotFoundError, client.read, self.name)

    def test_a_page_of_a_proxy_confirms_no_write_and_ends_no_list(self):
        client = self.client(self.relay(lambda _: Reply(200, {"Content-Type": "text/html"})).url)
        for call, *args in ("create", "a"), ("close_stream", "a"), ("cut", "a", "-1"), ("append_message", "a"):
            self.raised(replog.OutcomeUnknownError, getattr(client, call), *args)
        self.raised(replog.ReplogError, list, client.read_messages())
        self.raised(replog.ReplogError, list, client.list_streams())

    def test_a_stored_append_succeeds_although_the_token_function_then_fails(self):
        self.fill(self.name)
        tokens = [TOKEN]
        answers = stored_but(504), lambda request: request.forward(), lambda _: Reply(401)
        client = self.client(self.relay(first_then_node(*answers)).url, tokens.pop)
        self.assertEqual(client.append(self.name, 1, at="-1"), "-1")
        self.assertEqual(self.values(), [1])

    def test_a_read_that_is_cut_stays_whole(self):
        data = random.Random(1).randbytes(1_500_000)
        self.node.append(self.name, data, create=True)
        self.fill(self.name + "/json", *range(5))
        for framing in "length", "chunks", "none":

            def cut(request, framing=framing):
                return replace(request.forward(), framing=framing, is_cut=True)

            with self.subTest(framing):
                self.assertTrue(self.client(self.relay(first_then_node(cut)).url).read(self.name).data == data)
                page = self.client(self.relay(first_then_node(cut)).url).read(self.name + "/json")
                self.assertEqual(page.values, list(range(5)))

    def test_a_list_of_messages_that_is_cut_after_its_head_stays_whole(self):
        def cut(request):
            return replace(request.forward(), framing="none", body=b"")

        first, second = self.node.append_message("a"), self.node.append_message("b")
        messages = self.client(self.relay(first_then_node(cut)).url).read_messages(first)
        own = [(one.sequence, one.text) for one in messages if one.text in ("a", "b")]
        self.assertEqual(own, [(first, "a"), (second, "b")])

    def test_messages_have_their_sequences_with_and_without_a_gap(self):
        pages = [
            b'{"messages":["a","b"],"from":4}',
            b'{"messages":["c","d"],"sequences":[7,9],"from":6}',
            b'{"messages":[],"from":10}',
        ]
        client = self.client(self.relay(lambda _: Reply(200, {"Content-Type": "application/json"}, pages.pop(0))).url)
        read = [(one.sequence, one.text) for one in client.read_messages(4)]
        self.assertEqual(read, [(4, "a"), (5, "b"), (7, "c"), (9, "d")])

    def test_a_proxy_without_lengths_serves_reads(self):
        self.node.append(self.name, b"abc", create=True)
        client = self.client(self.relay(lambda request: replace(request.forward(), framing="none")).url)
        page = client.read(self.name)
        self.assertEqual(page, self.node.read(self.name))
        for offset in page.offset, replog.NOW:
            self.assertEqual(client.read(self.name, offset), self.node.read(self.name, offset))
        self.node.close_stream(self.name)
        self.assertEqual(client.read(self.name, page.offset), self.node.read(self.name, page.offset))

    def test_a_lost_delete_spares_a_new_stream(self):
        self.fill(self.name, "old")

        def create_again(request):
            request.forward()
            self.fill(self.name, "new")

        client = self.client(self.relay(first_then_node(create_again)).url)
        self.raised(replog.OutcomeUnknownError, client.delete, self.name)
        self.assertEqual(self.values(), ["new"])

    def test_a_closed_stream_has_its_own_error(self):
        client = self.client()
        client.append(self.name, "placed", create=True)
        client.append(self.name, "shipped", key="shipped")
        client.close_stream(self.name)
        for options in {"key": "shipped"}, {}:
            error = self.raised(replog.StreamClosedError, client.append, self.name, "shipped", **options)
            self.assertEqual((error.status, error.stream), (409, self.name))
        self.assertEqual(self.values(), ["placed", "shipped"])


class Asyncio(Blocking):
    is_async = True


class Recipe(Test):
    def test_the_single_file_tells_a_refusal_from_an_unknown_outcome(self):
        spec = importlib.util.spec_from_file_location("recipe", CHECKOUT / "docs/recipes/replog.py")
        spec.loader.exec_module(recipe := importlib.util.module_from_spec(spec))
        relay = self.relay(first_then_node(lambda _: Reply(403), stored_but(524), lambda _: Reply(403)))
        log = recipe.Replog([relay.url], TOKEN)
        self.raised(recipe.Refused, log.append, self.name, self.name)
        self.raised(recipe.Unknown, log.append, self.name, self.name)

        proxy = self.relay(lambda _: Reply(403))
        with mock.patch.dict(os.environ, http_proxy=proxy.url):
            sequence = recipe.Replog([URL], TOKEN).append(self.name, self.name)
        self.assertEqual([one.text for one in self.node.read_messages(sequence)].count(self.name), 1)

        with mock.patch.dict(os.environ, http_proxy=proxy.url, no_proxy="a, 127.0.0.0/8"):
            self.raised(TimeoutError, recipe.Replog([f"http://127.0.0.2:{PORT}"], patience=0).append, "a", "a")
        self.assertEqual(proxy.requests, [])

        log = recipe.Replog([self.relay(lambda _: None).url, URL], TOKEN, patience=0)
        self.raised(TimeoutError, log.append, self.name, self.name)
        self.assertEqual(log.append(self.name, self.name), sequence)
