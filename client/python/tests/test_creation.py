"""An append that creates its stream, and the order of all writes to a stream."""

import asyncio
import time

from support import TOKEN, Exchange, OnLoop, Test, ask_node, first_then_node, wait_for

import replog


def consume_and_lose(request):
    request.forward()
    ask_node("DELETE", request.path)


class Blocking(Test):
    def test_a_repetition_does_not_bring_back_a_stream_that_a_consumer_has_deleted(self):
        for key in None, "key":
            client = self.client(self.relay(first_then_node(consume_and_lose)).url)
            self.assertEqual(client.append(self.name, 1, create=True, key=key), replog.BEGINNING)
            self.raised(replog.NotFoundError, self.values)

    def test_a_producer_does_not_go_on_behind_such_a_repetition(self):
        producer = self.client(self.relay(first_then_node(consume_and_lose)).url).producer(self.name, create=True)
        producer = OnLoop(producer, self.loop) if self.is_async else producer
        producer.send(1)
        producer.flush()
        self.fill(self.name, "other")
        producer.send(2)
        self.raised(replog.GoneError, producer.flush)
        self.assertEqual(self.values(), ["other"])

    def test_a_producer_does_not_go_on_in_a_stream_that_its_client_has_created_again(self):
        client = self.client()
        producer = client.producer(self.name, create=True)
        producer = OnLoop(producer, self.loop) if self.is_async else producer
        producer.send(1)
        producer.flush()
        self.node.delete(self.name)
        client.append(self.name, "other", create=True)
        producer.send(2)
        self.raised(replog.GoneError, producer.flush)
        self.assertEqual(self.values(), ["other"])

    def test_a_second_write_with_create_survives_a_deletion_and_a_lost_response(self):
        def lose(request):
            request.forward()

        def commit(value):
            client.commit([replog.Write(self.name, [value], create=True)])

        def append(value):
            client.append(self.name, value, create=True)

        for write in commit, append:
            client = self.client(self.relay(first_then_node(Exchange.forward, lose)).url)
            write(1)
            self.node.delete(self.name)
            write(2)
            self.assertEqual(self.values(), [2])

    def test_it_creates_the_stream_if_its_first_attempt_has_not_arrived(self):
        lose = [lambda _: None]
        client = self.client((relay := self.relay(first_then_node(*lose, *[Exchange.forward] * 2, *lose))).url)
        client.append(self.name, 1, create=True)
        client.delete(self.name)
        client.append(self.name, 2, create=True)
        self.assertEqual((self.values(), len(relay.requests)), ([2], 5))

    def test_a_refused_append_leaves_no_empty_stream(self):
        elsewhere = self.node.append(f"other/{self.name}", 1, create=True)
        with self.assertRaises(replog.ReplogError):
            self.client().append(self.name, 1, create=True, at=elsewhere)
        self.raised(replog.ReplogError, self.client().append_all, self.name, [], create=True)
        self.raised(replog.NotFoundError, self.values)

    def test_a_proxy_that_drops_the_header_costs_only_requests(self):
        def answer(request):
            del request.headers["Replog-Create"]
            return request.forward()

        self.client((relay := self.relay(answer)).url).append(self.name, 1, create={"ttl": 600})
        self.assertEqual((self.values(), self.node.info(self.name).ttl), ([1], 600))
        self.assertEqual([request.method for request in relay.requests], ["POST", "PUT", "POST"])

    def test_an_expired_stream_returns_with_its_settings(self):
        client = self.client()
        client.create(self.name, "text/plain", ttl=1)
        wait_for(lambda: not list(self.node.list_streams(self.name)))
        client.append(self.name, "a", create={"ttl": 600, "content_type": "text/plain"})
        self.node.create(self.name, "text/plain", ttl=600)  # fails with other settings
        self.assertEqual(self.node.read(self.name).data, b"a")

    def test_refused_caps_are_the_error(self):
        error = self.raised(replog.ReplogError, self.client().append_all, self.name, [1], create={"max_appends": 5})
        self.assertEqual(error.status, 409)
        self.assertIn("compaction", str(error))

    def test_wrong_settings_are_refused_before_a_request(self):
        client = self.client((relay := self.relay(Exchange.forward)).url)
        self.assertIn("ttl_s", str(self.raised(TypeError, client.append, self.name, 1, create={"ttl_s": 1})))
        self.raised(TypeError, client.append_all, self.name, [1], create={"content_type": "text/plain"})
        for caps in {"max_appends": 0}, {"max_bytes": 1.5}, {"max_age": -1}, {"max_bytes": float("nan")}:
            self.raised(ValueError, client.append, self.name, 1, create=caps)
            self.raised(ValueError, client.create, self.name, **caps)
        self.raised(TypeError, client.create, self.name, max_appends=True)
        self.raised(ValueError, client.commit, [])
        self.assertEqual(relay.requests, [])


class Asyncio(Blocking):
    is_async = True


class Order(Test):
    def run_slowly(self, scenario):
        def slowly(request):
            time.sleep(0.01)
            return request.forward()

        async def run():
            async with replog.AsyncClient(self.relay(slowly).url, token=TOKEN) as client:
                await scenario(client)

        asyncio.run(run())

    def test_close_and_delete_wait_for_earlier_appends_also_if_these_have_not_begun(self):
        for pause in None, 0.03:

            async def scenario(client, pause=pause):
                async def after_appends(end):
                    tasks = [asyncio.create_task(client.append(self.name, one, create=True)) for one in range(40)]
                    if pause:
                        await asyncio.sleep(pause)
                    await end(self.name)
                    await asyncio.gather(*tasks)

                await after_appends(client.delete)
                self.raised(replog.NotFoundError, self.values)
                await after_appends(client.close_stream)

            self.run_slowly(scenario)
            self.assertEqual((self.values(), self.node.read(self.name).closed), (list(range(40)), True))
            self.node.delete(self.name)

    def test_all_writes_keep_the_order_of_their_calls(self):
        for wrap in (lambda call: call), (lambda call: asyncio.wait_for(call, None)):

            async def scenario(client, wrap=wrap):
                name = self.name
                calls = client.create(name), client.append(name, 1), client.delete(name), client.create(name)
                calls += client.append_all(name, [2, 3]), client.close_stream(name), client.append(name, 4)
                *results, last = await asyncio.gather(*map(wrap, calls), return_exceptions=True)
                self.assertEqual([one for one in results if isinstance(one, Exception)], [])
                self.assertIs(type(last), replog.StreamClosedError)

            self.run_slowly(scenario)
            self.assertEqual(self.values(), [2, 3])
            self.node.delete(self.name)

    def test_appends_keep_the_order_in_which_they_begin(self):
        async def scenario(client):
            async def own(value):
                await client.append(self.name, value)

            await asyncio.gather(own(1), client.append(self.name, 2), own(3))
            task = asyncio.create_task(client.append(self.name, 5))
            await own(4)
            await task

        self.fill(self.name)
        self.run_slowly(scenario)
        self.assertEqual(self.values(), [1, 2, 3, 4, 5])

    def test_close_and_delete_follow_the_appends_in_earlier_tasks_of_the_program(self):
        async def gathered(own, end):
            await asyncio.gather(own(0), own(1), own(2), end(self.name))

        async def awaited(own, end):
            tasks = [asyncio.create_task(own(number)) for number in range(3)]
            await end(self.name)
            await asyncio.gather(*tasks)

        async def nested(own, end):
            await awaited(lambda number: asyncio.wait_for(own(number), 30), end)

        for shape in gathered, awaited, nested:

            async def scenario(client, shape=shape):
                async def own(value):
                    await client.append(self.name, value, create=True)

                await shape(own, client.delete)
                self.raised(replog.NotFoundError, self.values)
                await shape(own, client.close_stream)

            with self.subTest(shape.__name__):
                self.run_slowly(scenario)
                self.assertEqual((self.values(), self.node.read(self.name).closed), ([0, 1, 2], True))
            self.node.delete(self.name)
