package io.replog.http.route;

import static java.util.Comparator.comparing;
import static java.util.stream.Collectors.groupingBy;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpRequest;
import io.replog.http.request.StreamPath;
import io.replog.http.route.Route.Handler;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Finds the row of a request in the {@link RouteTable}. Like Micronaut, it neither decodes nor
 * normalizes a path, and it ignores one slash at the end.
 */
public final class RouteLookup {
  private static final Map<String, List<Route>> BY_METHOD =
      RouteTable.ROUTES.stream().collect(groupingBy(Route::method));

  /** A target may be a whole URL, as for a proxy (RFC 9112, 3.2.2). */
  private static final Pattern HTTP_HOST = Pattern.compile("(?i)^https?://[^/?]*/?");

  private static final Pattern ANY_HOST = Pattern.compile("^[^/]+://[^/?#]*/?");
  private static final Pattern QUERY_OR_FRAGMENT = Pattern.compile("(?s)[?#].*");

  private RouteLookup() {}

  /**
   * Returns the route of a request, and allocates nothing for a usual target. A request without a
   * row gets a route that only has a label. Micronaut then answers 404 or 405.
   */
  public static Route of(HttpRequest request) {
    Route route = find(request, withoutHost(request.uri()));
    if (route != null) {
      return route;
    }
    // all handlers but that of writes also serve a target with any other scheme, or with a fragment
    String path = QUERY_OR_FRAGMENT.matcher(withoutAnyHost(request.uri())).replaceFirst("");
    route = find(request, path);
    if (route != null && route.handler() != Handler.APPEND_ENDPOINT) {
      return route;
    }
    String method = asked(request.method().name());
    return Route.route(method, "", Permission.OPERATE, nearestLabel(method, path))
        .changingNothing();
  }

  /** Returns whether a request has a row, and spells its path as that row does. */
  public static boolean hasExactly(HttpRequest request) {
    return find(request, request.uri(), pathLength(request.uri())) != null;
  }

  /** Returns the row of a controller's route, or null. */
  public static @Nullable Route ofController(String method, String template, String mediaType) {
    String path = StreamPath.documented(template);
    return routes(method).stream()
        .filter(route -> route.path().equals(path))
        .filter(route -> route.mediaType() == null || route.mediaType().equals(mediaType))
        .findFirst()
        .orElse(null);
  }

  /** Returns the rows of all methods of a path. */
  static List<Route> ofPath(String path) {
    return RouteTable.ROUTES.stream()
        .filter(
            route ->
                route.matches(path, path.length())
                    || route.matches(path, withoutLastSlash(path, path.length())))
        .toList();
  }

  /** Returns the path of a request, still percent-encoded. */
  public static String path(HttpRequest request) {
    String target = withoutHost(request.uri());
    return target.substring(0, pathLength(target));
  }

  /** Returns a target from its path on, also if it is a whole URL with any scheme. */
  public static String withoutAnyHost(String target) {
    return target.startsWith("/") ? target : ANY_HOST.matcher(target).replaceFirst("/");
  }

  private static @Nullable Route find(HttpRequest request, String target) {
    int length = pathLength(target);
    Route route = find(request, target, length);
    return route != null ? route : find(request, target, withoutLastSlash(target, length));
  }

  private static @Nullable Route find(HttpRequest request, String target, int length) {
    List<Route> routes = routes(request.method().name());
    for (int i = 0; i < routes.size(); i++) { // an iterator would be an allocation
      Route route = routes.get(i);
      if (route.matches(target, length) && hasType(request, route.mediaType())) {
        return route;
      }
    }
    return null;
  }

  private static boolean hasType(HttpRequest request, @Nullable String type) {
    return type == null || request.headers().get(HttpHeaderNames.CONTENT_TYPE, "").startsWith(type);
  }

  /**
   * Returns the label of the row whose path is the longest beginning of this path. So a browser's
   * preflight counts with the write that it announces. Only a read takes the label of a read.
   */
  private static Label nearestLabel(String method, String path) {
    return RouteTable.ROUTES.stream()
        .filter(route -> method.equals("GET") || !route.isGet())
        .filter(
            route -> route.path().equals("/") ? path.equals("/") : path.startsWith(route.stem()))
        .max(comparing(Route::isGet).thenComparingInt(route -> route.stem().length()))
        .map(Route::label)
        .orElse(Label.OTHER);
  }

  private static List<Route> routes(String method) {
    return BY_METHOD.getOrDefault(asked(method), List.of());
  }

  private static String asked(String method) {
    return method.equals("HEAD") ? "GET" : method;
  }

  private static String withoutHost(String target) {
    return target.startsWith("/") ? target : HTTP_HOST.matcher(target).replaceFirst("/");
  }

  private static int pathLength(String target) {
    int query = target.indexOf('?');
    return query < 0 ? target.length() : query;
  }

  private static int withoutLastSlash(String target, int length) {
    return length > "//".length() && target.charAt(length - 1) == '/' ? length - 1 : length;
  }
}
