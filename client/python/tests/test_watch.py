"""A watcher has the streams of a prefix, whatever happens to its connections."""

import json
import re
import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from itertools import islice
from unittest import mock

from support import JWT_SECRET, TABLE, URL, WAIT, Test, background, reply_of, wait_for

import replog

HEAD = b"HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\nTransfer-Encoding: chunked\r\n\r\n"


def text_of(change):
    if change.kind == "stream":
        return f"{change.name}={change.stream.appends}"
    return "synced" if change.kind == "synced" else f"-{change.name}"


def event_of(word):
    if found := re.fullmatch(r"(.+)=(\d+)('?)", word):
        stream = {"name": found[1], "id": f"id{found[3]}", "appends": int(found[2]), "offset": found[2]}
        data = json.dumps({**stream, "contentType": "application/json", "closed": False}, ensure_ascii=False)
        return f"event: stream\ndata:{data}\n\n"
    others = {"synced": "event: synced\ndata:{}\n\n", "noise": ":\n\nevent: new\ndata:{}\n\n", "cut": ""}
    return others.get(word, f'event: deleted\ndata:{{"name":"{word[1:]}"}}\n\n')


def events(words):
    """Returns a response with a chunk for each byte, and without an end."""
    body = "".join(map(event_of, words.split(" "))).encode()
    return HEAD + b"".join(b"1\r\n%c\r\n" % byte for byte in (body[:-1] if words.endswith("cut") else body))


def silent_after(words):
    return lambda request: request.wfile.write(events(words)) and request.stay_silent()


def take(changes, count):
    return [text_of(change) for change in islice(changes, count)]


class Blocking(Test):
    def test_the_watches_of_all_clients(self):
        with ThreadPoolExecutor(8) as threads:
            results = list(threads.map(self.play, TABLE["watches"]))
        for case, (seen, error, rest) in zip(TABLE["watches"], results, strict=True):
            with self.subTest(case["name"]):
                self.assertEqual((" ".join(seen), rest), (case["changes"], []))
                self.assertIs(type(error), replog.ReplogError if "text" in case else type(None), error)
                self.assertIn(case.get("text", ""), str(error))

    def play(self, case):
        rest, seen = list(case["connections"]), []

        def answer(_):
            if not rest:
                return client.close()
            return reply_of(script) if (script := rest.pop(0)) in TABLE["answers"] else events(script)

        client = self.client(self.relay(answer).url, lambda: "token")
        try:
            for change in client.watch(on_error=lambda _: seen.append("error")):
                seen.append(text_of(change))
        except replog.ReplogError as error:
            return seen, error, rest
        return seen, None, rest

    def test_a_watcher_yields_the_items_of_the_list_and_a_new_loop_goes_on_with_what_it_has_missed(self):
        a, b, c = (f"{self.name}/{name}" for name in "abc")
        for name in a, b, c:
            self.fill(name)
        watcher = self.client().watch(f"{self.name}/")
        self.assertEqual(take(watcher, 4), [f"{a}=0", f"{b}=0", f"{c}=0", "synced"])
        for name in a, b:
            self.node.delete(name)
        self.fill(b)
        self.assertEqual(take(watcher, 1) + take(watcher, 2), [f"-{b}", f"{b}=0", f"-{a}"])

        changes, node = iter(watcher), self.node
        for change in partial(node.append, value=1), partial(node.set_lifetime, ttl=60), node.keep, node.close_stream:
            change(c)
            self.assertEqual(next(changes), replog.Change("stream", c, *node.list_streams(c)))

    def test_a_watcher_renews_a_signed_token_that_expires_and_sees_only_the_prefixes_of_its_list(self):
        prefix = f"{self.name}/"
        token = mock.Mock(side_effect=(replog.sign_token(JWT_SECRET, [], list=prefix, ttl=ttl) for ttl in (1, 60, 60)))
        client = self.client(token=token)
        taken = background(take, client.watch(prefix), 2)
        wait_for(lambda: token.call_count == 2)
        self.fill(f"{prefix}late")
        self.assertCountEqual(taken.result(WAIT), ["synced", f"{prefix}late=0"])
        self.assertEqual(self.raised(replog.ReplogError, take, client.watch("python/"), 1).status, 403)
        self.assertIn('ends in "/"', str(self.raised(ValueError, replog.sign_token, JWT_SECRET, [], list=["a"])))
        self.assertIn('end with "/"', str(self.raised(ValueError, client.watch, "a")))
        self.assertIn("one prefix", str(self.raised(TypeError, client.watch, ["a/"])))

    def test_a_watcher_leaves_a_silent_node(self):
        client = self.client([self.relay(silent_after("a=1 synced")).url, URL])
        with mock.patch("replog._watch._SILENCE", 0.5):
            self.assertEqual(take(client.watch(f"{self.name}/"), 3), ["a=1", "synced", "-a"])

    def test_watchers_take_no_lane_and_each_way_to_end_one_closes_its_connection(self):
        relay = self.relay(lambda one: silent_after("synced")(one) if "live=sse" in one.path else one.forward())
        client = self.client(relay.url)
        self.assertEqual(take(client.watch(), 1), ["synced"])
        relay.left.get(timeout=WAIT)
        self.assertEqual(take(client.watch(deadline=2), 2), ["synced"])
        relay.left.get(timeout=WAIT)

        loops = [iter(client.watch()) for _ in range(40)]
        self.assertEqual([take(loop, 1) for loop in loops], [["synced"]] * 40)
        rests = [background(list, loop) for loop in loops]
        client.create(self.name)
        client.close()
        for rest in rests:
            self.assertEqual(rest.result(WAIT), [])
            relay.left.get(timeout=WAIT)

    def test_a_watcher_warns_of_a_proxy_that_cuts_each_list_and_slows_down(self):
        relay, began = self.relay(lambda _: events("synced") if len(relay.requests) == 5 else HEAD), time.monotonic()
        self.assertEqual(take(self.client(relay.url).watch(), 1), ["synced"])
        self.assertGreater(time.monotonic() - began, 1)
        self.assertEqual(["keeps ending" in warning for warning in self.warnings], [True])


class Asyncio(Blocking):
    is_async = True
