"""Each call and each job is a span, and a job continues the trace of its first append."""

import asyncio
import os
import subprocess
import sys

from opentelemetry import trace
from spans import VALUE, TracedTest, exporter, spans, traceparent_of, tracer, writes_of
from support import TOKEN, URL, WAIT, Reply, Test, first_then_node

import replog

STREAM = "messaging.destination.name"


def parent_of(span):
    return next(one for one in spans() if one.context.span_id == span.parent.span_id)


class Blocking(TracedTest):
    def test_32_callers_share_a_request_and_each_trace_has_its_own_append_and_job(self):
        self.append_together()
        self.assertEqual([len(writes) for writes in writes_of(self.wire)], [32])
        self.assertNotIn("traceparent", self.wire.requests[0].headers)
        jobs = self.work(32, lambda job: self.node.read(job.stream), concurrency=8)
        self.assertCountEqual([job.attributes[STREAM] for job in jobs], self.names)
        for read in spans("replog.read"):
            request = parent_of(append := parent_of(job := parent_of(read)))
            self.assertEqual((job.name, append.name, request.parent), ("replog.job", "replog.append", None))
            self.assertEqual({one.attributes[STREAM] for one in (read, job, append)}, {request.attributes["stream"]})
            self.assertEqual({one.context.trace_id for one in (read, job, append)}, {request.context.trace_id})
        self.assertEqual(len(spans()), 4 * 32 + 1)

    def test_a_repeated_append_is_one_span_whose_traceparent_is_the_only_header_of_the_trace(self):
        relay = self.relay(first_then_node(lambda _: Reply(503)))
        self.client(relay.url).append(self.names[0], VALUE)
        [span] = spans()
        self.assertEqual([request.headers["traceparent"] for request in relay.requests], [traceparent_of(span)] * 2)
        self.assertEqual({"tracestate", "baggage"} & {name.lower() for name in relay.requests[0].headers}, set())
        self.assertEqual((span.name, span.kind.name), ("replog.append", "PRODUCER"))
        self.assertEqual((span.instrumentation_scope.name, span.status.status_code.name), ("replog", "UNSET"))
        expected = {"messaging.system": "replog", "messaging.operation.name": "append", STREAM: self.names[0]}
        self.assertEqual(dict(span.attributes), expected)

    def test_a_trace_goes_through_a_commit_and_a_finish_to_the_next_job(self):
        def handler(job):
            return job.finish([replog.Write(self.names[2], [1])]) if job.stream == self.names[0] else None

        self.traced.commit([replog.Write(self.names[0], [1]), replog.Write(self.names[1], close=True)])
        span = self.work(2, handler)[-1]
        chain = [span, *(span := parent_of(span) for _ in range(3))]
        self.assertEqual([one.name for one in chain], ["replog.job", "replog.finish", "replog.job", "replog.commit"])
        self.assertEqual([one.kind.name for one in chain], ["CONSUMER", "PRODUCER"] * 2)
        for writes in writes_of(self.wire)[:2]:
            self.assertEqual(["traceparent" in write for write in writes], [True, False])

    def test_a_message_sends_its_traceparent(self):
        self.traced.append_message("a")
        self.assertEqual([request.headers["traceparent"] for request in self.wire.requests], [traceparent_of(*spans())])

    def test_a_commit_that_fits_only_without_its_trace_is_stored(self):
        def writes(length):
            return [replog.Write(name, ["x" * (length if name == self.names[0] else 0)]) for name in self.names]

        self.traced.commit(writes(0))
        self.traced.commit(writes(2**23 - len(self.wire.requests[0].body) + 100))
        self.assertEqual(["traceparent" in writes[0] for writes in writes_of(self.wire)], [True, True, False])
        self.assertEqual(self.node.read(self.names[1]).values, ["", ""])

    def test_a_job_that_returns_at_its_time_limit_has_failed(self):
        self.traced.append(self.names[0], VALUE)
        [job] = self.work(1, lambda job: (asyncio.sleep if self.is_async else job.stop.wait)(WAIT), time_limit=0.1)
        self.assertEqual(job.status.status_code.name, "ERROR")

    def test_a_trace_that_is_not_sampled_stays_so_in_its_job(self):
        unsampled = trace.NonRecordingSpan(trace.SpanContext(7, 8, is_remote=True))
        with trace.use_span(unsampled):
            self.traced.append(self.names[0], VALUE)
        seen = []
        self.assertEqual(self.work(1, lambda _: seen.append(trace.get_current_span().get_span_context())), [])
        self.assertEqual([(ids.trace_id, ids.trace_flags.sampled) for ids in seen], [(7, False)])

    def test_a_producer_and_a_follower_have_no_span_and_the_job_of_a_batch_is_a_root(self):
        with tracer.start_as_current_span("request"):
            producer = self.node.producer(self.names[0])
            producer.send(VALUE)
            producer.close()
            self.assertEqual(next(iter(self.traced.follow(self.names[0]))).values, [VALUE])
        [job] = self.work(1)
        self.assertEqual(([span.name for span in spans()], job.parent), (["request", "replog.job", "work"], None))

    def test_each_call_has_its_name_and_its_stream(self):
        client, name, fork = self.traced, self.names[0], f"{self.name}/fork"
        calls = {
            "create": (name, lambda: client.create(name=name)),
            "append_all": (name, lambda: client.append_all(name, [1, 2])),
            "read": (name, lambda: client.read(name, last=1)),
            "info": (name, lambda: client.info(name)),
            "fork": (fork, lambda: client.fork(name, fork)),
            "set_lifetime": (name, lambda: client.set_lifetime(name, ttl=900)),
            "keep": (name, lambda: client.keep(name)),
            "close_stream": (fork, lambda: client.close_stream(fork)),
            "delete": (fork, lambda: client.delete(fork)),
            "commit": (None, self.commit),
            "list_streams": (None, lambda: list(client.list_streams(self.name))),
            "append_message": (None, lambda: client.append_message("a")),
            "read_messages": (None, lambda: list(client.read_messages())),
            "pools.retry": (None, lambda: client.pools.retry("pool", self.name)),
        }
        for operation, (stream, call) in calls.items():
            exporter.clear()
            with tracer.start_as_current_span("request") as request:
                call()
            made = [(span.name, span.attributes.get(STREAM), span.parent) for span in spans()[:-1]]
            self.assertEqual(made, [(f"replog.{operation}", stream, request.context)])

    def test_a_failure_has_its_type_and_no_span_has_a_value_a_key_or_a_token(self):
        def handler(job):
            raise ValueError(job.values)

        self.traced.append(self.names[0], VALUE, key="secret-key")
        self.raised(replog.NotFoundError, self.traced.append, self.name, VALUE, key="secret-key")
        self.raised(replog.ReplogError, self.client(token="secret-token").read, self.names[0])
        self.raised(replog.ReplogError, self.commit, at="secret-offset")
        job = self.work(2, handler, pause=lambda _: 0)[-1]
        failed = [span.attributes["error.type"] for span in spans() if not span.status.is_ok]
        self.assertEqual(failed, ["NotFoundError", "ReplogError", "ReplogError", "ValueError", "ValueError"])
        self.assertEqual(job.attributes["messaging.consumer.group.name"], "pool")
        self.assertEqual(job.attributes["replog.attempt"], 2)
        for span in spans():
            self.assertEqual((span.events, span.status.description), ((), None))
            self.assertNotRegex(span.to_json(), f"secret|{TOKEN}")


class Asyncio(Blocking):
    is_async = True


# prints whether OpenTelemetry is loaded, and the functions of traces that an append and a read have called
CALLS = """
import asyncio, sys, replog
called = set()
async def in_loop():
    async with replog.AsyncClient() as client:
        await client.append(sys.argv[1], 2)
        await client.read(sys.argv[1])
with replog.Client() as client:
    sys.setprofile(lambda frame, *_: called.add((frame.f_globals.get("__name__"), frame.f_code.co_name)))
    client.append(sys.argv[1], 1, create=True)
    client.read(sys.argv[1])
    asyncio.run(in_loop())
    sys.setprofile(None)
assert ("replog._streams", "read") in called
names = {name for module, name in called if module.startswith(("opentelemetry", "replog._traces"))}
print(any("opentelemetry" in module for module in sys.modules), *sorted(names - {"__init__"}))
"""


class Programs(Test):
    def output(self, *flags, **variables):
        variables = {**os.environ, "REPLOG_URL": URL, "REPLOG_TOKEN": TOKEN, **variables}
        command = [sys.executable, *flags, "-c", CALLS, self.name]
        return subprocess.check_output(command, env=variables, text=True, timeout=WAIT).strip()

    def test_a_plain_installation_has_no_opentelemetry_and_runs_no_code_for_it(self):
        self.assertEqual(self.output("-S", PYTHONPATH=os.environ["PACKAGE_FROM_GIT"]), "False")

    def test_a_program_without_a_provider_starts_no_span(self):
        self.assertEqual(self.output(), "True _has_provider call get_tracer_provider")

    def test_a_loop_that_ends_early_is_no_failure(self):
        self.fill(self.name)
        exporter.clear()
        next(self.node.list_streams(self.name))
        self.assertEqual([(span.name, span.status.is_ok) for span in spans()], [("replog.list_streams", True)])
