package io.replog.http.dashboard;

import io.netty.handler.codec.http.HttpRequest;
import io.replog.http.route.RouteLookup;
import java.util.regex.Pattern;

/**
 * Turns a request for {@code /nodes/ID/...} into one for the plain route, if the id is this node's.
 * Behind a load balancer, any node can get the request. The router calls this class before it
 * checks a request, so the caller needs the permission of the plain route.
 */
public final class OwnNodeRoutes {
  private static final String NODES = "/nodes/";

  private static final Pattern LIST = Pattern.compile("/messages([?].*)?");

  private OwnNodeRoutes() {}

  /** Changes the target of a request that names this node, and leaves any other as it is. */
  public static void redirect(HttpRequest request, String ownId) {
    String target = request.uri();
    if (!target.startsWith(NODES) || !target.startsWith(ownId, NODES.length())) {
      return;
    }
    String plain = target.substring(NODES.length() + ownId.length());
    if (plain.startsWith("/") && RouteLookup.hasExactly(request)) {
      request.setUri(LIST.matcher(plain).matches() ? withDefaults(plain) : plain);
    }
  }

  /** Gives a list the parameters that the relay would add for another node. */
  private static String withDefaults(String list) {
    return withDefault(
        withDefault(list, "limit", NodeProxyController.MAX_ENTRIES), "concern", "local");
  }

  private static String withDefault(String list, String name, Object value) {
    return list.matches(".*[?&](?i:" + name + ")=.*")
        ? list
        : list + (list.contains("?") ? "&" : "?") + name + "=" + value;
  }
}
