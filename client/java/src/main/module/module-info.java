/** The Java client of replog. The module is open, so that frameworks can reflect on its records. */
open module replog.client {
  requires org.apache.httpcomponents.core5.httpcore5;
  requires tls.channel;
  requires java.logging; // for tls.channel, which declares no modules
  requires transitive tools.jackson.core;
  requires static org.jspecify;
  requires static io.opentelemetry.api;
  requires static io.opentelemetry.context;

  exports io.replog.client;
  exports io.replog.json;
  exports io.replog.tls;
}
