package io.replog.node.secondary;

import static java.util.Objects.requireNonNull;

import io.replog.node.api.ClusterView;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The links of master-capable nodes to this secondary. {@link SecondaryRole} sends some messages on
 * all of them, so their number has a limit: somebody on the network can cut a master's half of each
 * connection, and keep the secondary's half open without reading.
 *
 * <p>Use on the node's thread only.
 */
final class MasterLinks {
  /** A master needs one link, and briefly more while it probes the addresses of secondaries. */
  static final int MAX_PER_NODE = 4;

  /** The oldest link comes first. */
  private final Set<IncomingLink> links = new LinkedHashSet<>();

  /** Records which node has opened a link. Closes the node's oldest link beyond the limit. */
  void add(IncomingLink link, String node) {
    boolean isNew = link.node() == null; // a message can follow the close of its link
    link.setNode(node);
    if (isNew) {
      links.add(link);
      List<IncomingLink> ofNode = links.stream().filter(one -> node.equals(one.node())).toList();
      if (ofNode.size() > MAX_PER_NODE) {
        links.remove(ofNode.getFirst());
        ofNode.getFirst().close();
      }
    }
  }

  void remove(IncomingLink link) {
    links.remove(link);
  }

  /** Returns a copy, the oldest link first. */
  List<IncomingLink> all() {
    return List.copyOf(links);
  }

  /** Returns the newest link of each node, ordered by the node's id. */
  List<ClusterView.Link> shown() {
    Map<String, ClusterView.Link> byNode = new TreeMap<>();
    for (IncomingLink one : links) {
      String node = requireNonNull(one.node());
      byNode.put(node, new ClusterView.Link(node, one.link().peerVersion()));
    }
    return List.copyOf(byNode.values());
  }

  List<IncomingLink> except(@Nullable IncomingLink link) {
    return links.stream().filter(other -> other != link).toList();
  }
}
