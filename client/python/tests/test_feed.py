"""The feed, and the times and ids that go with it."""

import json
import time
from datetime import UTC, datetime, timedelta, timezone
from typing import Any
from urllib.parse import parse_qs, urlsplit

from support import TOKEN, WAIT, Exchange, Relay, Reply, Test, background

import replog
from replog import FeedDeletion, FeedPage, Write


def reply(**members: object) -> Reply:
    return Reply(200, {"Content-Type": "application/json"}, json.dumps(members).encode())


def page(cursor: str, *changes: object, is_last: bool = False) -> Reply:
    return reply(changes=changes, cursor=cursor, upToDate=is_last)


def problem(status: int, kind: str, **members: str) -> Reply:
    body = {"type": f"urn:replog:problem:{kind}", "detail": kind, **members}
    return Reply(status, {"Content-Type": "application/problem+json"}, json.dumps(body).encode())


def listing(ids: dict[str, str | None], after: str | None = None) -> Reply:
    rest = {"contentType": "application/json", "offset": "1", "appends": 1, "closed": False}
    streams = [{"name": name, **rest} | ({"id": id_} if id_ else {}) for name, id_ in ids.items()]
    return reply(streams=streams, next=after)


def asked(relay: Relay, name: str) -> list[Any]:
    return [",".join(parse_qs(urlsplit(one.path).query).get(name, [])) for one in relay.requests]


class Blocking(Test):
    def script(self, *replies: Reply | None) -> Relay:
        rest = list(replies)
        return self.relay(lambda _: rest.pop(0))

    def changes(self, prefixes: str | list[str], **options: Any) -> list[Any]:
        return [one for page in self.client().feed(prefixes, follow=False, **options) for one in page.changes]

    def test_it_has_the_changes_of_its_prefixes_in_order_and_goes_on_after_a_cursor(self) -> None:
        a, b = f"{self.name}/a/1", f"{self.name}/b &/1"
        prefixes = [a[:-1], b[:-1]]
        first = self.node.append(a, 1, create=True)
        self.node.append(f"{self.name}/c/1", 0, create=True)
        ends = self.node.commit([Write(b, b"hi", create=True), Write(a, [2, 3])])
        *_, last = pages = list(self.client().feed(prefixes, follow=False))
        changes = [one for page in pages for one in page.changes]
        self.assertEqual(
            [(one.kind, one.stream, one.offset, one.values, one.data) for one in changes],
            [("append", a, first, [1], b""), ("append", b, ends[0], [], b"hi"), ("append", a, ends[1], [2, 3], b"")],
        )
        self.assertEqual((changes[2].start, changes[2].time, last.up_to_date), (first, changes[1].time, True))
        self.assertEqual([changes[0].id] * 2, [self.node.info(a).id, next(self.node.list_streams(a)).id])
        self.node.delete(a)
        self.assertEqual(self.changes(prefixes, after=last.cursor), [FeedDeletion(a)])

    def test_it_follows_from_now_until_the_client_is_closed(self) -> None:
        self.fill(name := f"{self.name}/1", "old")
        pages = iter((client := self.client()).feed(f"{self.name}/", after=replog.NOW))
        self.assertEqual(next(pages).changes, [])
        self.node.append(name, "new")
        self.assertEqual(next(one for page in pages for one in page.changes).values, ["new"])
        rest = background(lambda: [one for page in pages for one in page.changes])
        client.close()
        self.assertEqual(rest.result(WAIT), [])

    def test_reads_jobs_and_the_feed_agree_on_times(self) -> None:
        self.fill(name := f"{self.name}/1", 1)
        time.sleep(0.01)
        self.node.append(name, 2)
        client, jobs = self.client(), []
        first, second = (one.time for one in client.read(name, last=2).appends)
        self.assertAlmostEqual(first, datetime.now(UTC), delta=timedelta(seconds=WAIT))
        since = second.astimezone(timezone(timedelta(hours=2)))
        self.assertEqual([client.read(name, since=since, **more).values for more in ({}, {"limit": 5})], [[2], [2]])
        self.assertEqual([one.time for one in self.changes(f"{self.name}/", since=since)], [second])
        self.assertEqual(next(iter(client.follow(name))).time, first)
        client.work("pool", name, lambda job: (jobs.append(job.time), client.drain()))
        self.assertEqual(jobs, [first])

    def test_it_waits_only_once_it_is_up_to_date_and_yields_only_news(self) -> None:
        old = {"kind": "append", "stream": "a/1", "id": "1", "start": "0", "offset": "1", "messages": [1]}
        idle = page("A", is_last=True)
        relay = self.script(page("A", {"kind": "future"}, old), idle, idle, page("B", is_last=True))
        pages = iter(self.client(relay.url).feed("a/", since=datetime(2030, 1, 1, tzinfo=UTC)))
        self.assertEqual([one.time for one in next(pages).changes], [None])
        self.assertEqual([next(pages), next(pages)], [FeedPage([], "A", True), FeedPage([], "B", True)])
        self.assertEqual(asked(relay, "wait"), ["0", "0", "20000", "20000"])
        self.assertEqual(asked(relay, "since"), ["2030-01-01T00:00:00.000+00:00", "", "", ""])

    def test_it_outlasts_an_outage_and_renews_its_token(self) -> None:
        failures = problem(503, "behind"), None, problem(401, "unauthenticated"), problem(403, "forbidden")
        relay, tokens = self.script(*failures, page("B", is_last=True)), []
        client = self.client(relay.url, lambda: tokens.append(1) or TOKEN, patience=0)
        self.assertEqual(list(client.feed("a/", after="A", follow=False)), [FeedPage([], "B", True)])
        self.assertEqual((asked(relay, "after"), len(tokens)), (["A"] * 5, 3))

    def test_known_streams_that_the_list_lacks_or_has_with_another_id_are_deleted(self) -> None:
        async def later() -> list[tuple[str, str]]:
            return known

        known = [("a/kept", "1"), ("a/new", "2"), ("a/gone", "3"), ("other/1", "4")]
        lists = listing({"a/kept": "1"}, "a/kept"), problem(503, "behind"), listing({"a/new": "9"})
        relay = self.script(problem(410, "gone", resumeCursor="R"), *lists, page("S", is_last=True))
        feed = self.client(relay.url).feed(["a/", "b/"], after="A", known=later if self.is_async else lambda: known)
        pages = iter(feed)
        self.assertEqual(next(pages), FeedPage([FeedDeletion("a/new"), FeedDeletion("a/gone")], "R", False))
        self.assertEqual(next(pages).cursor, "S")
        self.assertEqual(asked(relay, "after"), ["A", "", "a/kept", "a/kept", "R"])

    def test_it_never_goes_past_a_loss_by_itself(self) -> None:
        for members, known in ({"resumeCursor": "R"}, None), ({"skipCursor": "S"}, list), ({}, list):
            feed = self.client(self.script(problem(410, "gone", **members)).url).feed("a/", after="A", known=known)
            self.assertLessEqual(members.items(), self.raised(replog.GoneError, list, feed).problem.items())

    def test_a_node_of_0_13_0_is_an_error_unless_another_one_answers(self) -> None:
        old = self.relay(lambda _: problem(404, "not-found"))
        feed = self.client([old.url, self.script(page("A", is_last=True)).url]).feed(follow=False)
        self.assertEqual([one.cursor for one in feed], ["A"])
        relay = self.script(problem(410, "gone", resumeCursor="R"), listing({"a/1": None}))
        for urls in [old.url, self.script(problem(404, "not-found")).url], relay.url:
            feed = self.client(urls).feed("a/", known=lambda: [("a/1", "1")])
            self.assertIn("0.14.0", str(self.raised(replog.ReplogError, list, feed)))
        self.assertEqual(len(old.requests), 2)

    def test_a_value_that_python_cannot_decode_spoils_only_its_change(self) -> None:
        bad, good = f"{self.name}/1", f"{self.name}/2"
        self.node.append(bad, b"1" * 5000, content_type="application/json", create=True)
        self.node.append(good, 7, create=True)
        first, second = self.changes(f"{self.name}/")
        self.assertEqual(self.raised(replog.DecodeError, getattr, first, "values").stream, bad)
        self.assertEqual(second.values, [7])

    def test_a_second_loop_does_not_skip_a_page_that_the_first_has_left(self) -> None:
        self.node.append(f"{self.name}/1", 1, create=True)
        feed = self.client().feed(f"{self.name}/", follow=False)
        next(page for page in feed if page.changes)
        self.assertIn("inside a page", str(self.raised(RuntimeError, list, feed)))

    def test_bad_arguments_are_refused(self) -> None:
        client = self.client(self.relay(Exchange.forward).url)
        for prefixes in "a", ["a/", "b"], []:
            self.raised(ValueError, client.feed, prefixes)
        for options in {"since": 5}, {"after": ("A",)}, {"known": []}:
            self.raised(TypeError, client.feed, "a/", **options)
        self.raised(ValueError, client.feed, "a/", since=datetime.now())
        self.raised(ValueError, client.read, "a", last=1, since=datetime.now(UTC))
        self.assertEqual(self.raised(replog.ReplogError, list, client.feed("a/", after="no cursor")).status, 400)


class Asyncio(Blocking):
    is_async = True
