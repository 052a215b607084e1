"""The tools that hook into httpx see the client's requests."""

import httpx
import respx
import sentry_sdk
from opentelemetry.instrumentation.httpx import HTTPXClientInstrumentor
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import SimpleSpanProcessor
from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter
from sentry_sdk.integrations.httpx import HttpxIntegration
from sentry_sdk.transport import Transport
from support import URL, Exchange, Test

import replog

STORED = httpx.Response(200, headers={"Stream-Next-Offset": "mocked"})


class Blocking(Test):
    def test_respx_keeps_an_append_from_the_node(self):
        with_connection = self.client()
        with_connection.create(self.name)
        for layer in "httpcore", "httpx":
            for client in with_connection, self.client():
                with respx.mock(using=layer) as router:
                    route = router.post(f"{URL}/v1/stream/{self.name}").mock(STORED)
                    self.assertEqual(client.append(self.name, {"a": 1}), "mocked")
                    self.assertEqual(route.calls.last.request.content, b'[{"a":1}]')
        self.assertEqual(with_connection.read(self.name).values, [])

    def test_the_failures_of_respx_have_their_outcomes(self):
        unsent, lost = replog.UnavailableError, replog.OutcomeUnknownError
        failures = {httpx.ConnectError: unsent, httpx.ConnectTimeout: unsent, httpx.ProxyError: unsent}
        for failure, outcome in {**failures, httpx.ReadTimeout: lost, httpx.RemoteProtocolError: lost}.items():
            with respx.mock() as router:
                router.post().mock(side_effect=failure)
                self.raised(outcome, self.client(patience=0).append, self.name, 1)
        with respx.mock(assert_all_called=False), self.assertRaisesRegex(AssertionError, "not mocked"):
            self.client().create(self.name)
        self.raised(replog.NotFoundError, self.values)

    def test_opentelemetry_gets_a_span_and_sends_its_context(self):
        self.fill(self.name)
        (provider := TracerProvider()).add_span_processor(SimpleSpanProcessor(spans := InMemorySpanExporter()))
        client = self.client((relay := self.relay(Exchange.forward)).url, patience=0)
        HTTPXClientInstrumentor().instrument(tracer_provider=provider)
        self.addCleanup(HTTPXClientInstrumentor().uninstrument)
        with provider.get_tracer("test").start_as_current_span("order") as order:
            client.append(self.name, 1)
        relay.answer = lambda _: None
        self.raised(replog.UnavailableError, client.read, self.name)

        append, _, read = spans.get_finished_spans()
        self.assertEqual((append.name, append.parent.span_id), ("POST", order.context.span_id))
        self.assertIn(f"{relay.url}/v1/stream/{self.name}", append.attributes.values())
        self.assertIn(f"{append.context.span_id:016x}", relay.requests[0].headers["traceparent"])
        self.assertEqual((read.name, read.status.is_ok), ("GET", False))

    def test_sentry_gets_a_breadcrumb_and_sends_its_context(self):
        class Nowhere(Transport):
            def capture_envelope(self, envelope):
                pass

        self.fill(self.name)
        crumbs = []
        sentry_sdk.init(
            "http://key@sentry.invalid/1",
            transport=Nowhere,
            default_integrations=False,
            integrations=[HttpxIntegration()],
            before_breadcrumb=lambda crumb, _: crumbs.append(crumb["data"]),
        )
        self.addCleanup(sentry_sdk.get_global_scope().set_client, None)
        self.client((relay := self.relay(Exchange.forward)).url).append(self.name, 1)

        self.assertEqual(len(crumbs), 1)
        self.assertLessEqual({"POST", 200}, set(crumbs[0].values()))
        self.assertIn("sentry-trace", relay.requests[0].headers)


class Asyncio(Blocking):
    is_async = True
