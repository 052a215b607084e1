"""Pages of history, forks and lifetimes."""

import dataclasses
import pickle
import re
from datetime import datetime, timedelta, timezone

from support import Test, first_then_node

import replog

NUMBERS = list(range(7))
LATER = datetime(2130, 1, 31, 13, 0, 0, 123900, timezone(timedelta(hours=1)))


def shortened(request):
    """Lets the node send at most two appends, as it does when a page reaches its size limit."""
    request.path = re.sub(r"(last|limit)=(\d+)", lambda found: f"{found[1]}={min(int(found[2]), 2)}", request.path)
    return request.forward()


def lost_after(action):
    return lambda request: request.forward() and action() and None


class Blocking(Test):
    def test_paging_in_either_direction_gives_each_append_once_also_from_short_responses(self):
        self.fill(self.name, *NUMBERS, closes=True)
        for client in self.client(), self.client(self.relay(shortened).url):
            for size in 1, 3, 7, 50:
                older, newer = [client.read(self.name, last=size)], [client.read(self.name, limit=size)]
                while len(older[0].appends) == size:
                    older.insert(0, client.read(self.name, last=size, before=older[0].start))
                while len(newer[-1].appends) == size:
                    newer.append(client.read(self.name, newer[-1].offset, limit=size))
                for pages in older, newer:
                    self.assertEqual([value for page in pages for value in page.values], NUMBERS)
                    self.assertEqual([page.start for page in pages[1:]], [page.offset for page in pages[:-1]])
                    self.assertEqual([one.closed for one in pages], [one.offset == pages[-1].offset for one in pages])

    def test_each_append_has_its_offset_and_its_exact_content_after_one_request(self):
        client = self.client((relay := self.relay(first_then_node())).url)
        first, end = self.node.append_all(self.name, [1, 2**63 - 1], create=True), self.node.append(self.name, "ü")
        appends = [replog.Append(first, [1, 2**63 - 1], b""), replog.Append(end, ["ü"], b"")]
        self.assertEqual((client.read(self.name, last=50).appends, len(relay.requests)), (appends, 1))
        for empty in client.read(self.name, last=0), client.read(self.name, replog.NOW, limit=1):
            self.assertEqual((empty.start, empty.offset, empty.appends), (end, end, []))

        for data in b"\0\xff", b"7":
            self.node.append(f"{self.name}/bytes", data, create=True)
        page = client.read(f"{self.name}/bytes", limit=2)
        self.assertEqual([one.data for one in (page, *page.appends)], [b"\0\xff7", b"\0\xff", b"7"])

    def test_a_page_is_a_plain_dataclass_also_before_the_first_use_of_its_appends(self):
        end = self.node.append(self.name, 1, create=True)
        start = self.node.read(self.name, last=1).start
        expected = replog.HistoryPage(self.name, [1], b"", end, False, 0, start, [replog.Append(end, [1], b"")])
        for copy in (lambda page: page), dataclasses.replace, lambda page: pickle.loads(pickle.dumps(page)):
            self.assertEqual(copy(page := self.node.read(self.name, last=1)), expected)
        self.assertIs(page.appends, page.appends)
        self.assertFalse(hasattr(page, "other"))

    def test_a_read_backwards_never_joins_two_streams_of_one_name(self):
        def replaced(request):
            self.node.delete(self.name)
            self.fill(self.name, *"abcdefg")
            return request.forward()

        self.fill(self.name, *NUMBERS)
        client = self.client(self.relay(first_then_node(shortened, replaced)).url)
        self.raised(replog.GoneError, client.read, self.name, last=5)

    def test_a_fork_takes_the_appends_up_to_an_offset_also_after_a_lost_response(self):
        self.fill(self.name, 1, 2, 3)
        at, whole, edit = self.node.read(self.name, limit=1).offset, f"{self.name}/ü ?#", f"{self.name}/edit"
        client = self.client(self.relay(first_then_node(lost_after(lambda: self.node.append(self.name, 4)))).url)
        client.fork(self.name, whole)
        self.assertEqual(client.fork(whole, edit, at=at, ttl=60), at)
        self.assertEqual((self.values(whole), self.values(edit)), ([1, 2, 3], [1]))
        details = replog.StreamDetails(edit, "application/json", at, False, 60, None, None, None, None)
        self.assertEqual(self.client().info(edit), details)
        self.raised(replog.NotFoundError, client.fork, f"{self.name}/absent", f"{self.name}/other")
        self.raised(replog.NotFoundError, self.client().info, f"{self.name}/other")

    def test_a_lifetime_changes_only_at_the_given_offset(self):
        def lifetimes():
            return {(one.ttl, one.expires_at) for one in (client.info(self.name), *client.list_streams(self.name))}

        client, offset = self.client(), self.node.append(self.name, 1, create=True)
        client.set_lifetime(self.name, ttl=59.001)
        self.raised(replog.OffsetMismatchError, client.keep, self.name, at=replog.BEGINNING)
        self.assertEqual(lifetimes(), {(60, None)})
        client.set_lifetime(self.name, expires_at=LATER, at=offset)
        self.assertEqual(lifetimes(), {(None, LATER.replace(microsecond=123000))})
        client.keep(self.name)
        self.assertEqual(lifetimes(), {(None, None)})
        self.raised(replog.NotFoundError, client.keep, f"{self.name}/absent")

    def test_a_lost_change_of_the_lifetime_is_looked_up_and_undoes_no_later_one(self):
        self.fill(self.name)
        overtaken = lost_after(lambda: self.node.keep(self.name))
        relay = self.relay(first_then_node(lost_after(list), overtaken, path="/v1/lifetimes/"))
        client = self.client(relay.url)
        client.set_lifetime(self.name, expires_at=LATER)
        self.raised(replog.OutcomeUnknownError, client.set_lifetime, self.name, expires_at=LATER)
        self.assertEqual([request.method for request in relay.requests], ["PUT", "HEAD"] * 2)
        self.assertIsNone(self.node.info(self.name).expires_at)

    def test_wrong_options_are_refused_before_a_request(self):
        client = self.client((relay := self.relay(first_then_node())).url)
        for kind, text, call, options in (
            (ValueError, "before needs last", client.read, {"before": "now", "limit": 1}),
            (ValueError, "not both", client.read, {"last": 1, "limit": 1}),
            (ValueError, "last takes no offset", client.read, {"offset": "now", "last": 1}),
            (ValueError, "last must be", client.read, {"last": -1}),
            (TypeError, "last must be", client.read, {"last": True}),
            (TypeError, "limit must be", client.read, {"limit": 1.5}),
            (ValueError, "limit must be", client.read, {"limit": 0}),
            (ValueError, "exactly one", client.set_lifetime, {}),
            (ValueError, "exactly one", client.set_lifetime, {"ttl": 1, "expires_at": LATER}),
            (TypeError, "ttl must be", client.set_lifetime, {"ttl": timedelta(1)}),
            (TypeError, "ttl must be", client.set_lifetime, {"ttl": False}),
            (ValueError, "ttl must be", client.set_lifetime, {"ttl": float("nan")}),
            (TypeError, "must be a datetime", client.set_lifetime, {"expires_at": 1}),
            (ValueError, "time zone", client.set_lifetime, {"expires_at": LATER.replace(tzinfo=None)}),
            (ValueError, "at must not be empty", client.keep, {"at": ""}),
            (ValueError, "at must not be empty", client.fork, {"name": "b", "at": ""}),
        ):
            self.assertIn(text, str(self.raised(kind, call, "a", **options)))
        self.assertEqual(relay.requests, [])


class Asyncio(Blocking):
    is_async = True
