package io.replog.http.route;

import static io.replog.http.route.Permission.APPEND;
import static io.replog.http.route.Permission.JOIN;
import static io.replog.http.route.Permission.METRICS;
import static io.replog.http.route.Permission.NODE;
import static io.replog.http.route.Permission.OPEN;
import static io.replog.http.route.Permission.OPERATE;
import static io.replog.http.route.Permission.RAW;
import static io.replog.http.route.Permission.READ;
import static io.replog.http.route.Route.route;
import static io.replog.http.route.StorageOptions.CLOSE;
import static io.replog.http.route.StorageOptions.CREATE;
import static io.replog.http.route.StorageOptions.EXPIRY;
import static io.replog.http.route.StorageOptions.FORK;
import static io.replog.http.route.StorageOptions.IF_MATCH;
import static io.replog.http.route.StorageOptions.IF_NONE_MATCH;
import static io.replog.http.route.StorageOptions.KEY;
import static io.replog.http.route.StorageOptions.LIMITS;
import static io.replog.http.route.StorageOptions.PRODUCER;

import io.replog.http.request.BodyCollector;
import io.replog.http.route.Route.Handler;
import io.replog.http.route.Route.Reach;
import java.util.List;

/**
 * Has one row for each route of the API. {@link RouteLookup} finds the row of a request. Tests
 * compare the table with the controllers and with {@code openapi.yml}.
 */
public final class RouteTable {
  private static final int POLL_BYTES = 64 << 10;

  /** Far more than the master keeps of an error, so that a long stack trace loses no failure. */
  private static final int LEASE_BYTES = 1 << 20;

  /** The first matching row applies. A row of {@code GET} also serves {@code HEAD}. */
  public static final List<Route> ROUTES =
      List.of(
          route("GET", "/", OPEN, Label.DASHBOARD),
          route("GET", "/api", OPEN, Label.DASHBOARD),
          route("GET", "/pages/{file}", OPEN, Label.DASHBOARD),
          route("GET", "/openapi.yml", OPEN, Label.DASHBOARD),
          route("GET", "/health", OPEN, Label.PROBE),
          route("GET", "/health/{selector}", OPEN, Label.PROBE),
          route("GET", "/prometheus", METRICS, Label.PROBE),
          route("GET", "/metrics", METRICS, Label.PROBE),
          route("GET", "/messages", READ, Label.READ),
          route("GET", "/messages/{sequence}", READ, Label.READ),
          route("GET", "/messages/{sequence}/receipt", READ, Label.RECEIPT),
          route("GET", "/hash/{sequence}", READ, Label.READ),
          route("GET", "/v1/stream/{name}", READ, Label.STREAM_READ)
              .by(Handler.READ_EXCHANGE)
              .with(Reach.STREAM),
          route("POST", "/v1/poll", READ, Label.FOLLOW)
              .withBody(POLL_BYTES)
              .changingNothing()
              .with(Reach.PREFIX_OR_SIGNED),
          route("GET", "/v1/feed", READ, Label.FOLLOW).with(Reach.PREFIX_OR_SIGNED),
          route("GET", "/v1/streams", READ, Label.STATUS).with(Reach.PREFIX_OR_SIGNED),
          route("GET", "/v1/readers/{reader}/{name}", READ, Label.POSITION).with(Reach.POSITION),
          route("GET", "/v1/pools", READ, Label.STATUS).with(Reach.PREFIX),
          route("GET", "/v1/pools/{reader}", READ, Label.STATUS).with(Reach.PREFIX),
          route("GET", "/cluster", READ, Label.STATUS),
          route("GET", "/cluster/events", READ, Label.FOLLOW),
          route("GET", "/cluster/verify", READ, Label.ADMIN),
          route("GET", "/cluster/at-risk", READ, Label.STATUS),
          route("GET", "/secondaries", READ, Label.STATUS),
          route("GET", "/faults", READ, Label.ADMIN),
          route("GET", "/erase", READ, Label.ADMIN),
          route("GET", "/frames", RAW, Label.ADMIN),
          route("GET", "/kept", RAW, Label.ADMIN),
          route("GET", "/kept/{name}", RAW, Label.ADMIN),
          route("GET", "/nodes/{id}/cluster", READ, Label.DASHBOARD),
          route("GET", "/nodes/{id}/messages", READ, Label.DASHBOARD),
          route("GET", "/nodes/{id}/messages/{sequence}", READ, Label.DASHBOARD),
          route("GET", "/nodes/{id}/faults", READ, Label.DASHBOARD),
          route("GET", "/nodes/{id}/v1/pools", READ, Label.DASHBOARD),
          route("GET", "/nodes/{id}/v1/pools/{reader}", READ, Label.DASHBOARD),
          route("POST", "/nodes/{id}/v1/leases/{reader}/{name}", READ, Label.DASHBOARD)
              .withBody(LEASE_BYTES)
              .showingNoLog(),
          write("PUT", "/v1/readers/{reader}/{name}", READ, Label.POSITION)
              .taking(IF_MATCH)
              .with(Reach.POSITION),
          write("DELETE", "/v1/readers/{reader}/{name}", READ, Label.POSITION)
              .taking(IF_MATCH)
              .with(Reach.POSITION),
          write("POST", "/v1/writes", READ, Label.STREAM_WRITE).with(Reach.PREFIX),
          route("POST", "/v1/claims/{reader}", READ, Label.CLAIM).withBody(0).with(Reach.PREFIX),
          route("POST", "/v1/leases/{reader}/{name}", READ, Label.LEASE)
              .withBody(LEASE_BYTES)
              .with(Reach.PREFIX)
              .showingNoLog(),
          write("POST", "/messages", APPEND, Label.APPEND).taking(KEY),
          write("POST", "/", APPEND, Label.APPEND).taking(KEY),
          write("PUT", "/v1/stream/{name}", APPEND, Label.STREAM_WRITE)
              .taking(EXPIRY, LIMITS, CLOSE, FORK, IF_NONE_MATCH)
              .with(Reach.STREAM),
          write("POST", "/v1/stream/{name}", APPEND, Label.STREAM_WRITE)
              .taking(KEY, CREATE, PRODUCER, EXPIRY, LIMITS, CLOSE, IF_MATCH)
              .with(Reach.STREAM),
          write("DELETE", "/v1/stream/{name}", APPEND, Label.STREAM_WRITE)
              .taking(IF_MATCH)
              .with(Reach.STREAM),
          write("PUT", "/v1/starts/{name}", APPEND, Label.STREAM_WRITE).with(Reach.PREFIX),
          write("PUT", "/v1/lifetimes/{name}", APPEND, Label.STREAM_WRITE)
              .taking(EXPIRY, IF_MATCH)
              .withBody(0)
              .with(Reach.PREFIX),
          write("DELETE", "/v1/lifetimes/{name}", APPEND, Label.STREAM_WRITE)
              .taking(IF_MATCH)
              .withBody(0)
              .with(Reach.PREFIX),
          route("POST", "/secondaries", JOIN, Label.ADMIN),
          route("DELETE", "/secondaries/{id}", OPERATE, Label.ADMIN),
          route("DELETE", "/v1/pools/{reader}", OPERATE, Label.ADMIN),
          route("POST", "/trim", OPERATE, Label.ADMIN),
          route("POST", "/erase", OPERATE, Label.ADMIN),
          route("DELETE", "/kept/{name}", OPERATE, Label.ADMIN),
          route("PUT", "/nodes/{id}/faults", OPERATE, Label.DASHBOARD),
          route("DELETE", "/nodes/{id}/faults", OPERATE, Label.DASHBOARD),
          route("PUT", "/faults", OPERATE, Label.ADMIN),
          route("DELETE", "/faults", OPERATE, Label.ADMIN),
          route("POST", "/read-index", NODE, Label.NODE).by(Handler.READ_INDEX),
          route("POST", "/replicate", OPERATE, Label.ADMIN).ofType("application/json"),
          route("POST", "/replicate", NODE, Label.ADMIN).by(Handler.REPLICATION));

  private RouteTable() {}

  /** Returns a route that writes to the log. Its handler also collects the body of a DELETE. */
  private static Route write(String method, String path, Permission permission, Label label) {
    return route(method, path, permission, label)
        .by(Handler.APPEND_ENDPOINT)
        .withBody(BodyCollector.MAX_BYTES);
  }
}
