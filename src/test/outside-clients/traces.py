"""Writes or works with the OpenTelemetry SDK, and prints each span: traces.py blocking|asyncio write|work PREFIX."""

import asyncio
import json
import sys
import threading
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor

import replog
from opentelemetry import trace
from opentelemetry.sdk.trace import ReadableSpan, TracerProvider
from opentelemetry.sdk.trace.export import BatchSpanProcessor, SpanExporter, SpanExportResult

CALLERS = 32
VALUE = "secret-value"

runtime, action, prefix = sys.argv[1:]
tracer = trace.get_tracer("program")
handled: set[str] = set()


class Printer(SpanExporter):
    def export(self, spans: Sequence[ReadableSpan]) -> SpanExportResult:
        for span in spans:
            line = {
                "name": span.name,
                "traceId": f"{span.context.trace_id:032x}",
                "spanId": f"{span.context.span_id:016x}",
                "parentId": f"{span.parent.span_id:016x}" if span.parent else None,
                "kind": span.kind.name,
                "attributes": dict(span.attributes or {}),
            }
            print(json.dumps(line), flush=True)
        return SpanExportResult.SUCCESS


def writes_of(caller: int) -> list[replog.Write]:
    return [replog.Write(name, [VALUE], create=True) for name in (f"{prefix}{caller}", f"other/{prefix}{caller}")]


def is_last(job: replog.Job) -> bool:
    handled.add(job.stream)
    return len(handled) == CALLERS


def run_blocking() -> None:
    start = threading.Barrier(CALLERS)

    def write(caller: int) -> None:
        with tracer.start_as_current_span("request", attributes={"caller": caller}):
            start.wait()
            if caller % 2:
                client.commit(writes_of(caller))
            else:
                client.append(f"{prefix}{caller}", VALUE, create=True)

    def handle(job: replog.Job) -> None:
        client.read(job.stream)
        if is_last(job):
            client.drain()

    with replog.Client() as client, ThreadPoolExecutor(CALLERS) as threads:
        if action == "write":
            list(threads.map(write, range(CALLERS)))
        else:
            client.work("traces", prefix, handle, concurrency=8)


async def run_asyncio() -> None:
    async def write(caller: int) -> None:
        with tracer.start_as_current_span("request", attributes={"caller": caller}):
            if caller % 2:
                await client.commit(writes_of(caller))
            else:
                await client.append(f"{prefix}{caller}", VALUE, create=True)

    async def handle(job: replog.Job) -> None:
        await client.read(job.stream)
        if is_last(job):
            client.drain()

    async with replog.AsyncClient() as client:
        if action == "write":
            await asyncio.gather(*map(write, range(CALLERS)))
        else:
            await client.work("traces", prefix, handle, concurrency=8)


provider = TracerProvider()
provider.add_span_processor(BatchSpanProcessor(Printer()))
trace.set_tracer_provider(provider)
if runtime == "blocking":
    run_blocking()
else:
    asyncio.run(run_asyncio())
provider.shutdown()
