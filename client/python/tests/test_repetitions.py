"""A write is not repeated once a node may have forgotten it."""

import json
import time
from unittest import mock

from support import TOKEN, Reply, Test, ask_node, first_then_node

import replog


def lost_role(sequence, epoch):
    problem = {"type": "urn:replog:problem:unknown-outcome", "sequence": sequence, "epoch": epoch}
    return lambda _: Reply(504, {"Content-Type": "application/problem+json"}, json.dumps(problem).encode())


class Blocking(Test):
    def entry(self, text, **members):
        stored = json.loads(ask_node("POST", "/messages", json.dumps({"message": text, **members})).body)
        return stored["sequence"], stored["epoch"]

    def copies(self, start):
        return [one.sequence for one in self.node.read_messages(start) if one.text == self.name]

    def test_the_patience_of_a_write_includes_its_first_attempt(self):
        for call, *args in ("append", "a", 1), ("append_message", "a"), ("create", "a"):
            relay = self.relay(lambda _: time.sleep(0.3))
            self.raised(replog.OutcomeUnknownError, getattr(self.client(relay.url, patience=0.3), call), *args)
            self.assertEqual(len(relay.requests), 1)

    def test_it_includes_the_wait_for_a_token_and_the_sleep_of_the_machine(self):
        def token():
            clock.return_value += 8 * 3600
            return TOKEN

        relay = self.relay(first_then_node(lambda _: None, lambda _: Reply(401)))
        with mock.patch("time.time", return_value=time.time()) as clock:
            self.raised(replog.OutcomeUnknownError, self.client(relay.url, token).append_message, "a")
        self.assertEqual(len(relay.requests), 2)

    def test_a_named_entry_is_found_by_its_key(self):
        sequence, epoch = self.entry(self.name, key=self.name)
        client = self.client(self.relay(first_then_node(lost_role(sequence, epoch))).url)
        self.assertEqual([client.append_message(self.name, key=self.name)], self.copies(sequence))

    def test_a_named_entry_whose_key_is_forgotten_is_not_stored_again(self):
        sequence, epoch = self.entry(self.name)
        uncommitted = Reply(200, {"Content-Type": "application/x-ndjson"}, b"")
        for read in lambda one: one.forward(), lambda _: Reply(403), lambda _: uncommitted:
            relay = self.relay(first_then_node(lost_role(sequence, epoch), lambda one: one.forward(), read))
            error = self.raised(replog.OutcomeUnknownError, self.client(relay.url).append_message, self.name)
            self.assertIn(f"entry {sequence} ", str(error))
        self.assertEqual(self.copies(sequence), [sequence])

    def test_a_committed_entry_meets_a_majority_also_after_a_wait_beyond_the_patience(self):
        def late(request):
            clock.return_value += 130
            return lost_role(sequence, epoch)(request)

        sequence, epoch = self.entry(self.name)
        client = self.client(self.relay(first_then_node(late)).url)
        with mock.patch("time.time", return_value=time.time()) as clock:
            self.assertEqual([client.append_message(self.name, w="majority")], self.copies(sequence))

    def test_a_named_entry_that_is_rolled_back_is_stored_anew(self):
        for beyond_the_end in 0, 1, 5:
            sequence, epoch = self.entry("other")
            client = self.client(self.relay(first_then_node(lost_role(sequence + beyond_the_end, epoch - 1))).url)
            self.assertEqual([client.append_message(self.name)], self.copies(sequence))


class Asyncio(Blocking):
    is_async = True
