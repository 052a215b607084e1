"""The next call begins at another node, also if no call has succeeded."""

import asyncio
import time

from support import TOKEN, URL, WAIT, Exchange, Reply, Test, background, black_hole, first_then_node

import replog


class Blocking(Test):
    def until_it_arrives(self, relay, call):
        """Returns the error of the first call that the relay gets. A slow machine needs a longer deadline."""
        for deadline in 0.3, 3, 30:
            client, error = call(deadline)
            time.sleep(0.05)
            if not relay.silent.empty():
                relay.left.get(timeout=WAIT)
                relay.silent.get()
                return client, error
        self.fail("no request has arrived")

    def test_after_a_deadline_at_a_silent_node_the_next_call_begins_at_the_next_one(self):
        def append(deadline):
            client = self.client([standby.url, frozen.url, URL])
            return client, background(client.append, self.name, "lost", deadline=deadline).exception()

        self.fill(self.name)
        standby, frozen = self.relay(lambda _: Reply(421)), self.relay(Exchange.stay_silent)
        client, error = self.until_it_arrives(frozen, append)
        self.assertIs(type(error), replog.OutcomeUnknownError)
        for number in range(3):
            client.append(self.name, number, deadline=WAIT)
        self.assertEqual((self.values(), frozen.silent.qsize()), ([0, 1, 2], 0))

    def test_so_it_does_after_a_url_that_drops_all_packets(self):
        self.fill(self.name)
        with black_hole() as (host, port):
            client = self.client([f"{host}:{port}", URL])
            self.raised(replog.UnavailableError, client.append, self.name, "lost", deadline=1)
            client.append(self.name, 1, deadline=4.5)  # less than the time to connect
        self.assertEqual(self.values(), [1])

    def test_a_poll_that_its_deadline_ends_moves_nothing(self):
        def follow(deadline):
            client = self.client([master.url, standby.url])
            return client, list(client.follow(self.name, deadline=deadline))

        self.fill(self.name)
        master = self.relay(lambda request: request.stay_silent() if "/poll" in request.path else request.forward())
        standby = self.relay(Exchange.forward)
        self.until_it_arrives(master, follow)[0].read(self.name)
        self.assertEqual(standby.requests, [])

    def test_a_call_without_patience_leaves_the_next_node_to_the_next_call(self):
        for answer in Reply(421), Reply(502), None:
            relay = self.relay(lambda _, answer=answer: answer)
            client = self.client([relay.url, URL], patience=0)
            self.raised(replog.UnavailableError, client.read, self.name)
            for _ in range(2):
                self.raised(replog.NotFoundError, client.read, self.name)
            self.assertEqual(len(relay.requests), 1)


class Asyncio(Blocking):
    is_async = True

    def test_a_cancelled_call_moves_on_and_a_cancelled_poll_does_not(self):
        async def cancel(call):
            task = asyncio.ensure_future(call)
            await asyncio.to_thread(first.silent.get, timeout=WAIT)
            task.cancel()
            await asyncio.wait([task])

        async def run():
            async with replog.AsyncClient([first.url, second.url], token=TOKEN) as client:
                await cancel(anext(aiter(client.follow(self.name))))
                await cancel(client.work("pool", self.name, self.fail))
                await cancel(client.read(self.name))
                self.assertEqual(second.requests, [])
                await client.read(self.name)

        self.fill(self.name)
        first, second = self.relay(first_then_node(*[Exchange.stay_silent] * 3)), self.relay(Exchange.forward)
        asyncio.run(run())
        self.assertEqual((len(first.requests), len(second.requests)), (3, 1))
