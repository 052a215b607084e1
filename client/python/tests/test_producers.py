"""A client's few ids serve all streams, and each append is still stored once and in order."""

import copy
import queue
import time
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from support import WAIT, Exchange, Test, ask_node, background, first_then_node

import replog
from replog._producers import Producers

MARKED = r"\Areplog:[0-9a-f]{32}\Z"


def ids_of(relay):
    return [request.headers["Producer-Id"] for request in relay.requests if "Producer-Id" in request.headers]


def lose_response(request):
    request.forward()


def lose_request(_):
    return None


class Blocking(Test):
    def recreate(self):
        """Makes the stream forget its producers."""
        self.node.delete(self.name)
        self.node.create(self.name)

    def test_only_a_client_that_gives_up_within_five_minutes_marks_its_id(self):
        relay = self.relay(Exchange.forward)
        self.fill(self.name)
        for options in {}, {"patience": 300}, {"patience": 301}:
            self.client(relay.url, **options).append(self.name, 1)
        default, limit, patient = ids_of(relay)
        self.assertRegex(default, MARKED)
        self.assertRegex(limit, MARKED)
        self.assertNotIn(":", patient)
        self.assertNotEqual(default, limit)

    def test_no_key_is_a_marked_id(self):
        relay = self.relay(Exchange.forward)
        self.client(relay.url).append(self.name, 1, key="replog:" + "a" * 32, create=True)
        self.assertEqual(set(ids_of(relay)), {"replog%3A" + "a" * 32})

    @mock.patch("replog._producers._MAX_IDLE", 1)
    def test_a_stream_that_the_client_has_forgotten_gets_a_higher_epoch_also_after_failures(self):
        relay, other = self.relay(Exchange.forward), self.name + "/other"
        client = self.client(relay.url)
        for number in range(0, 6, 2):
            client.append(self.name, number, create=True)
            self.raised(replog.OffsetMismatchError, client.append, self.name, "refused", at="-1")
            client.append(self.name, number + 1)
            client.append(other, number, create=True)
        self.assertEqual((self.values(), self.values(other)), ([0, 1, 2, 3, 4, 5], [0, 2, 4]))
        self.assertEqual(len(set(ids_of(relay))), 1)

    @mock.patch("replog._producers._MAX_IDLE", 1)
    def test_a_failed_append_does_not_arrive_after_the_next_one_in_a_forgotten_stream(self):
        relay = self.relay(first_then_node(lose_request))
        client = self.client(relay.url, patience=0)
        self.fill(self.name)
        self.raised(replog.OutcomeUnknownError, client.append, self.name, "late")
        client.append(self.name + "/other", 1, create=True)
        client.append(self.name, "next")
        self.assertEqual((relay.requests[0].forward().status, self.values()), (403, ["next"]))

    def test_copies_from_one_snapshot_lose_no_append_in_a_stream_that_is_new_to_both(self):
        relay, original = self.relay(Exchange.forward), Producers()
        with original.lend("before the snapshot", 0):
            pass
        snapshot = {name: part for name, part in vars(original).items() if name != "_lock"}
        first, second = self.client(relay.url), self.client(relay.url)
        for client in first, second:
            producers = (client.target if self.is_async else client)._cluster.transport.producers
            vars(producers).update(copy.deepcopy(snapshot))
        self.fill(self.name)
        first.append(self.name, 1)
        second.append(self.name, 2)
        first.append(self.name, 3)  # is fenced, and takes a new id
        second.append(self.name, 4)
        first.append(self.name + "/other", 5, create=True)
        shared, own = dict.fromkeys(ids_of(relay))
        self.assertEqual(ids_of(relay), [shared, shared, shared, own, shared, shared])
        self.assertEqual(self.values(), [1, 2, 3, 4])

    def test_a_copy_whose_number_is_taken_says_so_and_goes_on_with_a_new_id(self):
        clients = first, second = self.client(), self.client()
        first.append(self.name, 1, create=True)
        original, other = ((one.target if self.is_async else one)._cluster.transport.producers for one in clients)
        vars(other).update(copy.deepcopy({name: part for name, part in vars(original).items() if name != "_lock"}))
        first.append(self.name, 2)
        self.assertIn("snapshot", str(self.raised(replog.OutcomeUnknownError, second.append, self.name, "dropped")))
        for number, client in enumerate([second, first, second, first]):
            client.append(self.name, number + 3)
        self.assertEqual(self.values(), [1, 2, 3, 4, 5, 6])

    def test_a_forgotten_producer_goes_on_with_its_id(self):
        relay = self.relay(Exchange.forward)
        client = self.client(relay.url)
        client.append(self.name, 1, create=True)
        self.recreate()
        for value in 2, 3:
            client.append(self.name, value)
        self.assertEqual((self.values(), len(set(ids_of(relay)))), ([2, 3], 1))

    def test_after_an_idle_time_it_does_so_also_beside_a_lost_response(self):
        client = self.client(self.relay(first_then_node(Exchange.forward, lose_response)).url)
        self.fill(self.name)
        client.append(self.name, 1)
        self.recreate()
        with mock.patch("time.time", return_value=time.time() + 600):
            client.append(self.name, 2)
        self.assertEqual(self.values(), [2])

    def test_a_producer_that_is_forgotten_between_two_attempts_does_not_append_again(self):
        def store_and_forget(request):
            request.forward()
            ask_node("DELETE", request.path)
            ask_node("PUT", request.path)

        client = self.client(self.relay(first_then_node(Exchange.forward, store_and_forget)).url)
        self.fill(self.name)
        client.append(self.name, 1)
        self.raised(replog.OutcomeUnknownError, client.append, self.name, 2)
        self.assertEqual(self.values(), [])


class Asyncio(Blocking):
    is_async = True


class Epochs(Test):
    def test_epochs_rise_and_stay_in_range_whatever_the_clock_does(self):
        producers, epochs = Producers(), []
        for number, now in enumerate([100, 100, 102.5, 0, 103, 1e13, 1e13, 104]):
            with mock.patch("time.time", return_value=now), producers.lend(str(number), 0) as producer:
                epochs.append(str(producer.epoch))
        expected = [0, 1, 2_500_000, 2_500_001, 3_000_000, 2**52, 2**52 + 1, 2**52 + 2]
        self.assertEqual(epochs, [str(epoch) for epoch in expected])


class Threads(Test):
    def setUp(self):
        super().setUp()
        self.fill(self.name)
        self.held = queue.Queue()
        self.proxy = self.relay(self.hold)
        self.writer = self.client(self.proxy.url, patience=0)

    def hold(self, request):
        """Lets the test choose the fate of a request with the value "held"."""
        if b"held" not in request.body:
            return request.forward()
        request.fate = queue.Queue()
        self.held.put(request)
        return request.fate.get(timeout=WAIT)(request)

    def begin(self, start=background):
        return start(self.writer.append, self.name, "held"), self.held.get(timeout=WAIT)

    def end(self, call, request, fate):
        request.fate.put(fate)
        self.assertIsInstance(call.exception(WAIT), replog.OutcomeUnknownError if fate is lose_request else type(None))

    def test_calls_at_once_use_the_same_ids_again(self):
        for _ in range(3):
            for call in [self.begin() for _ in range(32)]:
                self.end(*call, Exchange.forward)
        self.assertEqual((len(self.values()), len(set(ids_of(self.proxy)))), (96, 32))

    def test_the_next_call_takes_the_id_whose_outcome_is_unknown(self):
        stored, lost = self.begin(), self.begin()
        self.end(*lost, lose_request)
        self.end(*stored, Exchange.forward)
        self.raised(replog.OffsetMismatchError, self.writer.append, self.name, "refused", at="-1")
        self.writer.append(self.name, "next")
        self.assertEqual((lost[1].forward().status, self.values()), (403, ["held", "next"]))

    def test_among_several_such_ids_a_thread_takes_its_own(self):
        with ThreadPoolExecutor(1) as thread:
            calls = self.begin(), self.begin(thread.submit), self.begin()
            for call in calls:
                self.end(*call, lose_request)
            thread.submit(self.writer.append, self.name, "next").result(WAIT)
        self.assertEqual((calls[1][1].forward().status, self.values()), (403, ["next"]))
