package io.replog.http.append;

import io.replog.core.stream.StreamName;
import io.replog.http.problem.ProblemException;
import io.replog.http.request.StreamPath;
import io.replog.http.route.Route;

/** What the path of a {@link StreamWrite} names. */
sealed interface StreamTarget {
  /** Returns the name of the stream. */
  String name();

  /** The stream itself. */
  record Stream(String name) implements StreamTarget {}

  /** The start of a stream, which a cut moves. */
  record Start(String name) implements StreamTarget {}

  record Lifetime(String name) implements StreamTarget {}

  record Position(String reader, String name) implements StreamTarget {}

  /**
   * Parses the percent-encoded path of a request to a route.
   *
   * @throws ProblemException 400, if a name is not valid
   */
  static StreamTarget of(Route route, String path) {
    return switch (route.path()) {
      case StreamPath.PREFIX + "{name}" -> new Stream(StreamPath.name(path));
      case StreamPath.STARTS + "{name}" -> new Start(nameAfter(StreamPath.STARTS, path));
      case StreamPath.LIFETIMES + "{name}" -> new Lifetime(nameAfter(StreamPath.LIFETIMES, path));
      case StreamPath.READERS + "{reader}/{name}" -> {
        StreamPath.Position position = StreamPath.position(path);
        yield new Position(position.reader(), position.name());
      }
      default -> throw new IllegalArgumentException(route.name() + " names no stream");
    };
  }

  /** Returns the percent-encoded path. */
  default String path() {
    return switch (this) {
      case Stream(String name) -> StreamPath.of(name);
      case Start(String name) -> StreamPath.STARTS + StreamName.toPath(name);
      case Lifetime(String name) -> StreamPath.LIFETIMES + StreamName.toPath(name);
      case Position(String reader, String name) -> new StreamPath.Position(reader, name).path();
    };
  }

  private static String nameAfter(String stem, String path) {
    return StreamPath.name(StreamPath.PREFIX + path.substring(stem.length()));
  }
}
