package io.replog.client;

import java.net.URI;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a client with the cluster that has answered it, although one of its URLs may lead to
 * another one. The URL that has named the cluster last gets no name, so a new cluster may take its
 * place there. Thread-safe.
 */
final class Membership {
  static final String HEADER = "Replog-Cluster";

  private @Nullable String name;
  private @Nullable URI namedAt;

  /** Returns the name that the node at this URL must have, or else refuse the request. */
  synchronized @Nullable String nameFor(URI url) {
    return url.equals(namedAt) ? null : name;
  }

  synchronized void onNamed(URI url, String cluster) {
    if (name == null || name.equals(cluster) || url.equals(namedAt)) {
      name = cluster;
      namedAt = url;
    }
  }
}
