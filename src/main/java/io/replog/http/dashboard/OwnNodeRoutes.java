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

  private static final Pattern UNLIMITED_LIST =
      Pattern.compile("/messages([?](?!(.*&)?(?i:limit)=).*)?");

  private OwnNodeRoutes() {}

  /** Changes the target of a request that names this node, and leaves any other as it is. */
  public static void redirect(HttpRequest request, String ownId) {
    String target = request.uri();
    if (!target.startsWith(NODES) || !target.startsWith(ownId, NODES.length())) {
      return;
    }
    String plain = target.substring(NODES.length() + ownId.length());
    if (plain.startsWith("/") && RouteLookup.hasExactly(request)) {
      request.setUri(UNLIMITED_LIST.matcher(plain).matches() ? limited(plain) : plain);
    }
  }

  private static String limited(String list) {
    return list + (list.contains("?") ? "&" : "?") + "limit=" + NodeProxyController.MAX_ENTRIES;
  }
}
