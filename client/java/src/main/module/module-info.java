/** The Java client of replog. The module is open, so that frameworks can reflect on its records. */
open module replog.client {
  requires java.net.http;
  requires transitive tools.jackson.core;
  requires static org.jspecify;

  exports io.replog.client;
  exports io.replog.json;
  exports io.replog.tls;
}
