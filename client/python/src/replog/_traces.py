"""Makes each call and each job a span of OpenTelemetry. Without that library, the decorators change nothing.

The span of a call is never current, because the threads and tasks that the call starts also serve other callers.
"""

import math
import time
from collections.abc import AsyncIterator, Callable, Coroutine, Mapping
from contextlib import AbstractContextManager, nullcontext
from functools import wraps
from typing import Any, Literal, cast

from ._errors import ReplogError, says

try:
    from opentelemetry import context, trace
    from opentelemetry.trace.propagation.tracecontext import TraceContextTextMapPropagator
except ImportError:
    _IS_INSTALLED = False
else:
    _IS_INSTALLED = True
    _tracer = trace.get_tracer("replog")

_TIME_WITHOUT_MEMBER = 60

type _Kind = Literal["CLIENT", "PRODUCER", "CONSUMER"]
type _Call = Callable[..., Coroutine[Any, Any, Any]]


class Traceparents:
    """Knows whether the writes of /v1/writes may have the member `traceparent`, which a node of 0.13.0 refuses."""

    def __init__(self) -> None:
        self._taken_from = -math.inf

    def are_taken(self) -> bool:
        return time.monotonic() >= self._taken_from

    def note_refusal(self, error: ReplogError) -> bool:
        """Returns whether the member has caused the error."""
        is_cause = says(error, 400) and 'has the unknown member "traceparent"' in str(error.problem.get("detail"))
        if is_cause:
            self._taken_from = time.monotonic() + _TIME_WITHOUT_MEMBER
        return is_cause


def traced[F: _Call](
    operation: str, *, stream: str | None = None, kind: _Kind = "CLIENT", passes_traceparent: bool = False
) -> Callable[[F], F]:
    """Decorates a coroutine function. `stream` is the name of the parameter that has the stream's name."""

    def decorate(function: F) -> F:
        position = function.__code__.co_varnames.index(stream) if stream else None

        @wraps(function)
        async def in_span(*args: Any, **kwargs: Any) -> Any:
            name = args[position] if position is not None and position < len(args) else kwargs.get(stream or "")
            with _Span(operation, kind, name) as span:
                if passes_traceparent and (ids := span.get_span_context()).is_valid:
                    kwargs["traceparent"] = f"00-{ids.trace_id:032x}-{ids.span_id:016x}-{ids.trace_flags:02x}"
                return await function(*args, **kwargs)

        @wraps(function)
        def call(*args: Any, **kwargs: Any) -> Coroutine[Any, Any, Any]:
            return (in_span if _has_provider() else function)(*args, **kwargs)

        return cast(F, call)

    return decorate if _IS_INSTALLED else _unchanged


def traced_write[F: _Call](operation: str, *, stream: str | None = None) -> Callable[[F], F]:
    """Like traced, and gives the function the `traceparent` of its span, for the appends that it stores."""
    return traced(operation, stream=stream, kind="PRODUCER", passes_traceparent=True)


def traced_items[F: Callable[..., AsyncIterator[Any]]](operation: str) -> Callable[[F], F]:
    """Decorates an asynchronous generator. Its span lasts from the first item to the end of the caller's loop."""

    def decorate(function: F) -> F:
        async def in_span(items: AsyncIterator[Any]) -> AsyncIterator[Any]:
            with _Span(operation, "CLIENT", None):
                async for item in items:
                    yield item

        @wraps(function)
        def call(*args: Any, **kwargs: Any) -> AsyncIterator[Any]:
            items = function(*args, **kwargs)
            return in_span(items) if _has_provider() else items

        return cast(F, call)

    return decorate if _IS_INSTALLED else _unchanged


def job_span(reader: str, claimed: Mapping[str, Any]) -> AbstractContextManager[object]:
    """Its span is current, and continues the trace of the page's first append, or else begins a trace."""
    if not (_IS_INSTALLED and _has_provider()):
        return nullcontext()
    parent = TraceContextTextMapPropagator().extract(claimed, context.Context())
    attributes = {"messaging.consumer.group.name": reader, "replog.attempt": claimed["attempt"]}
    return _CurrentSpan("job", "CONSUMER", claimed["name"], parent, attributes)


class _Span:
    """Records only the class of an error, because its text can quote a value."""

    def __init__(
        self,
        operation: str,
        kind: _Kind,
        stream: object,
        parent: context.Context | None = None,
        further: Mapping[str, str | int] | None = None,
    ) -> None:
        attributes = {"messaging.system": "replog", "messaging.operation.name": operation, **(further or {})}
        if isinstance(stream, str):
            attributes["messaging.destination.name"] = stream
        self._span = _tracer.start_span(f"replog.{operation}", parent, trace.SpanKind[kind], attributes)

    def __enter__(self) -> trace.Span:
        return self._span

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        if kind and kind is not GeneratorExit:  # that only says that the caller has left its loop early
            self._span.set_status(trace.StatusCode.ERROR)
            self._span.set_attribute("error.type", kind.__name__)
        self._span.end()


class _CurrentSpan(_Span):
    def __enter__(self) -> trace.Span:
        self._token = context.attach(trace.set_span_in_context(self._span))
        return self._span

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        context.detach(self._token)
        super().__exit__(kind)


def _has_provider() -> bool:
    """Many programs have the library only because another one needs it. They skip the cost of empty spans."""
    return not isinstance(trace.get_tracer_provider(), trace.ProxyTracerProvider)


def _unchanged[F](function: F) -> F:
    return function
