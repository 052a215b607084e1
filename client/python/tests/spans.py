"""A base class for tests that record spans with the SDK of OpenTelemetry."""

import json
from unittest import mock

from opentelemetry import trace
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import SimpleSpanProcessor
from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter
from support import WAIT, Exchange, Test, ask_node, background

import replog

VALUE = "secret-value"

exporter, provider = InMemorySpanExporter(), TracerProvider()
provider.add_span_processor(SimpleSpanProcessor(exporter))
trace.set_tracer_provider(provider)
tracer = trace.get_tracer("test")


def spans(name=None):
    return [span for span in exporter.get_finished_spans() if name in (None, span.name)]


def traceparent_of(span):
    ids = span.get_span_context()
    return f"00-{ids.trace_id:032x}-{ids.span_id:016x}-{ids.trace_flags:02x}"


def writes_of(relay):
    """Returns the writes of each request to /v1/writes."""
    return [json.loads(request.body)["writes"] for request in relay.requests if request.path == "/v1/writes"]


class TracedTest(Test):
    def setUp(self):
        super().setUp()
        self.names = [f"{self.name}/{number}" for number in range(32)]
        ask_node("POST", "/v1/writes", json.dumps({"writes": [{"stream": name, "create": {}} for name in self.names]}))
        self.wire = self.relay(Exchange.forward)
        self.traced = self.client(self.wire.url)
        exporter.clear()

    def append_together(self):
        """Appends to each stream in one shared request, each time in a trace of its own."""

        def call(name):
            with tracer.start_as_current_span("request", attributes={"stream": name}):
                self.traced.append(name, VALUE)

        is_all = mock.patch("replog._sharing.Pool._are_enough", lambda _, waiting: waiting >= len(self.names))
        with is_all, mock.patch("replog._sharing._SLOW", WAIT):
            for future in [background(call, name) for name in self.names]:
                future.result(WAIT)

    def work(self, count, handler=lambda job: None, **options):
        """Runs a worker, inside a span, until it has had `count` jobs. Returns their spans."""

        def counted(job):
            jobs.append(job)
            if len(jobs) >= count:
                self.traced.drain()
            return handler(job)

        jobs = []
        with tracer.start_as_current_span("work"):
            self.traced.work("pool", self.name, counted, **options)
        return spans("replog.job")

    def commit(self, **options):
        return self.traced.commit([replog.Write(name, [VALUE], **options) for name in self.names[:2]])
