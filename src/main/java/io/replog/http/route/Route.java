package io.replog.http.route;

import io.replog.http.request.BodyCollector;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One row of the {@link RouteTable}.
 *
 * @param path as {@code openapi.yml} writes it. A variable stands for one segment. After {@code
 *     /v1/} it stands for the rest of the path, because the name of a stream may have slashes
 * @param mediaType the type of the request's body; null matches every type
 * @param maxBodyBytes 0 if the route takes no body
 * @param mayShowLog whether the node must break off the response when its token is revoked
 * @param options the headers that the route applies; all of them for a route that changes nothing
 */
public record Route(
    String method,
    String path,
    @Nullable String mediaType,
    Permission permission,
    Label label,
    Handler handler,
    int maxBodyBytes,
    Reach reach,
    boolean mayShowLog,
    Set<StorageOptions> options) {

  /** Who answers the requests of a route. */
  public enum Handler {
    /** A controller of Micronaut, which gets the complete body. */
    CONTROLLER,
    /** A controller that gets the body of a replication stream in parts. */
    REPLICATION,
    /** {@code AppendEndpoint}. */
    APPEND_ENDPOINT,
    /** {@code ReadExchange}. */
    READ_EXCHANGE,
    /** {@code ReadIndexEndpoint}. */
    READ_INDEX;

    /** Returns whether Micronaut knows the route. The other handlers answer in front of it. */
    public boolean isController() {
      return this == CONTROLLER || this == REPLICATION;
    }
  }

  /** What a route allows a token that reaches only some streams. */
  public enum Reach {
    /** Nothing. */
    NONE,
    /** The path names a stream, which the token must reach. A signed token may read it. */
    STREAM,
    /** The path names a reader's position in a stream, which the token must reach. */
    POSITION,
    /** The handler keeps a token within its prefix. */
    PREFIX,
    /** Like {@link #PREFIX}, and the handler also keeps a signed token to its streams. */
    PREFIX_OR_SIGNED
  }

  /** Returns the route of a controller. A {@code POST} or {@code PUT} may have the longest body. */
  static Route route(String method, String path, Permission permission, Label label) {
    int maxBodyBytes = method.equals("POST") || method.equals("PUT") ? BodyCollector.MAX_BYTES : 0;
    boolean mayShowLog = permission == Permission.READ || permission == Permission.RAW;
    return new Route(
        method,
        path,
        null,
        permission,
        label,
        Handler.CONTROLLER,
        maxBodyBytes,
        Reach.NONE,
        mayShowLog,
        method.equals("GET") ? StorageOptions.all() : Set.of());
  }

  Route ofType(String mediaType) {
    return new Route(
        method,
        path,
        mediaType,
        permission,
        label,
        handler,
        maxBodyBytes,
        reach,
        mayShowLog,
        options);
  }

  Route by(Handler handler) {
    return new Route(
        method,
        path,
        mediaType,
        permission,
        label,
        handler,
        maxBodyBytes,
        reach,
        mayShowLog,
        options);
  }

  Route withBody(int maxBodyBytes) {
    return new Route(
        method,
        path,
        mediaType,
        permission,
        label,
        handler,
        maxBodyBytes,
        reach,
        mayShowLog,
        options);
  }

  Route with(Reach reach) {
    return new Route(
        method,
        path,
        mediaType,
        permission,
        label,
        handler,
        maxBodyBytes,
        reach,
        mayShowLog,
        options);
  }

  Route showingNoLog() {
    return new Route(
        method, path, mediaType, permission, label, handler, maxBodyBytes, reach, false, options);
  }

  Route taking(StorageOptions... taken) {
    return new Route(
        method,
        path,
        mediaType,
        permission,
        label,
        handler,
        maxBodyBytes,
        reach,
        mayShowLog,
        EnumSet.copyOf(List.of(taken)));
  }

  /** Returns this route for requests that change nothing, whatever their method. */
  Route changingNothing() {
    return taking(StorageOptions.values());
  }

  public String name() {
    return method + " " + path + (mediaType == null ? "" : " (" + mediaType + ")");
  }

  public boolean admitsSignedTokens() {
    return permission == Permission.READ
        && (reach == Reach.STREAM || reach == Reach.PREFIX_OR_SIGNED);
  }

  /** Returns whether the first {@code length} characters of a target are a path of this route. */
  boolean matches(String target, int length) {
    int at = 0;
    for (int i = 0; i < path.length(); i++) {
      if (path.charAt(i) != '{') {
        if (at == length || target.charAt(at++) != path.charAt(i)) {
          return false;
        }
      } else if (path.lastIndexOf("/v1/", i) >= 0) {
        return true;
      } else if (at == length || target.charAt(at) == '/') {
        return false;
      } else {
        int slash = target.indexOf('/', at, length);
        at = slash < 0 ? length : slash;
        i = path.indexOf('}', i);
      }
    }
    return at == length;
  }

  /** Returns the path up to its first variable. */
  String stem() {
    int variable = path.indexOf('{');
    return variable < 0 ? path : path.substring(0, variable);
  }

  boolean isGet() {
    return method.equals("GET");
  }
}
