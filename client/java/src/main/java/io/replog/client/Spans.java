package io.replog.client;

import org.jspecify.annotations.Nullable;

/**
 * Records a client's calls and jobs as spans. Only {@link ClientTracing} names types of
 * OpenTelemetry, so all other classes load without it. Thread-safe.
 */
interface Spans {
  Spans NONE =
      new Spans() {
        @Override
        public <T> T call(String operation, @Nullable String stream, Call<T> call)
            throws ClientException {
          return call.run(null);
        }

        @Override
        public Claim.Result job(
            String reader, Claim claim, @Nullable String traceparent, Claim.Handler handler)
            throws ClientException {
          return handler.handle(claim);
        }
      };

  /** The name of the header, and of the member of a write or a claimed page. */
  String TRACEPARENT = "traceparent";

  /** All attempts and pages of one call. */
  interface Call<T> {
    /** Gets the traceparent of the call's span, if the call appends and the span is valid. */
    T run(@Nullable String traceparent) throws ClientException;
  }

  /** A call without a result. */
  interface Action {
    void run() throws ClientException;
  }

  /** Runs a call in a span that does not become current, so callbacks keep the caller's span. */
  <T> T call(String operation, @Nullable String stream, Call<T> call) throws ClientException;

  /** Runs a handler with a current span, whose parent is the page's first append. */
  Claim.Result job(String reader, Claim claim, @Nullable String traceparent, Claim.Handler handler)
      throws ClientException;

  /** Like {@link #call}, without a result. */
  default void run(String operation, @Nullable String stream, Action action)
      throws ClientException {
    call(
        operation,
        stream,
        _ -> {
          action.run();
          return true;
        });
  }
}
