package io.replog.http.connection;

import io.netty.handler.codec.http.HttpRequest;
import io.netty.util.AsciiString;
import io.replog.http.problem.Problem;
import io.replog.node.api.Node;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The header {@code Replog-Cluster} on one connection. A response has the id of the node's cluster
 * in it. A client sends that id to its other URLs, so that it never fails over to another cluster.
 */
public final class ClusterHeader {
  static final AsciiString NAME = AsciiString.cached("Replog-Cluster");

  private final Node node;
  private @Nullable AsciiString value;

  public ClusterHeader(Node node) {
    this.node = node;
  }

  /** Returns the cluster's id, or null until the node belongs to a cluster. */
  public @Nullable AsciiString value() {
    UUID id = value == null ? node.cluster().clusterId() : null;
    if (id != null) {
      value = AsciiString.of(id.toString());
    }
    return value;
  }

  /**
   * Returns a problem if the request names a cluster to which this node does not belong, else null.
   * A node without a cluster refuses too, because it may be about to found a new one.
   */
  public @Nullable Problem rejection(HttpRequest request) {
    String wanted = request.headers().get(NAME);
    AsciiString own = value();
    if (wanted == null || (own != null && own.contentEqualsIgnoreCase(wanted))) {
      return null;
    }
    return new Problem(
        Problem.Kind.OTHER_CLUSTER,
        "the request is for the cluster '%s', but this node belongs to %s; all URLs of a client must lead to one cluster"
            .formatted(wanted, own == null ? "none yet" : "the cluster '" + own + "'"));
  }
}
