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

  private record Named(String cluster, URI at) {}

  private volatile @Nullable Named last;

  /** Returns the name that the node at this URL must have, or else refuse the request. */
  @Nullable String nameFor(URI url) {
    Named named = last;
    return named == null || url.equals(named.at) ? null : named.cluster;
  }

  void onNamed(URI url, String cluster) {
    var named = new Named(cluster, url);
    if (!named.equals(last)) {
      synchronized (this) {
        Named old = last;
        if (old == null || old.cluster.equals(cluster) || url.equals(old.at)) {
          last = named;
        }
      }
    }
  }
}
