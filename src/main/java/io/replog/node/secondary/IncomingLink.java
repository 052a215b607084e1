package io.replog.node.secondary;

import io.replog.replication.PeerLink;
import io.replog.replication.PeerMessage.StatusRequest;
import org.jspecify.annotations.Nullable;

/**
 * A link that another node has opened to this secondary. A master-capable node uses it for all
 * messages, another secondary only for signed statements ({@code GossipLinks}).
 */
public final class IncomingLink {
  private final PeerLink link;
  private @Nullable String node;
  private @Nullable StatusRequest statusRequest;
  private boolean carriesHealthReports;

  public IncomingLink(PeerLink link) {
    this.link = link;
  }

  PeerLink link() {
    return link;
  }

  /**
   * The id of a master-capable node, null before its first {@code StatusRequest}. Always null if
   * another secondary opened the link.
   */
  @Nullable String node() {
    return node;
  }

  void setNode(String id) {
    node = id;
  }

  /** The last request with which the node has identified itself. */
  @Nullable StatusRequest statusRequest() {
    return statusRequest;
  }

  void setStatusRequest(StatusRequest request) {
    statusRequest = request;
  }

  boolean carriesHealthReports() {
    return carriesHealthReports;
  }

  void onHealthReport() {
    carriesHealthReports = true;
  }

  void close() {
    link.close();
  }
}
