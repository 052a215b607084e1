package io.replog.client;

import static java.util.Objects.requireNonNullElse;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An active master that has just answered through a URL: its own, another node's, or a load
 * balancer's.
 *
 * @param cluster the master's response to {@code GET /cluster}
 */
record ActiveNode(Transport node, String name, Json cluster) {
  /**
   * @param timeout for each response; null for {@link Limits#answer}
   * @throws ProblemException with status 503 if the node knows or reaches no writable master
   */
  static ActiveNode behind(Transport node, @Nullable Duration timeout) throws ClientException {
    Json view = node.json("/cluster", timeout);
    String name = part(view, "active").text("node");
    if (name != null && !name.equals(view.text("node"))) {
      view = relay(node, name, "/cluster", timeout);
    }
    if (name == null
        || !"MASTER".equals(view.text("role"))
        || !"READ_WRITE".equals(view.text("mode"))) {
      throw unavailable("No master leads with a majority");
    }
    return new ActiveNode(node, name, view);
  }

  /** Returns a failure that a call repeats within its patience. */
  static ProblemException unavailable(String why) {
    var failure = new ProblemException(new Problem(503, "not-active", why, null, Map.of()));
    failure.setRetryAfter(Duration.ofSeconds(1));
    return failure;
  }

  long epoch() {
    return requireNonNullElse(cluster.number("epoch"), 0L);
  }

  long lastSequence() {
    return requireNonNullElse(cluster.number("lastSequence"), 0L);
  }

  String defaultW() {
    return Objects.toString(part(cluster, "appendDefaults").members().get("w"), "all");
  }

  boolean defaultJournal() {
    return requireNonNullElse(part(cluster, "appendDefaults").bool("j"), true);
  }

  /** Returns the nodes whose copies {@code w=all} needs. */
  List<String> members() {
    List<String> members = new ArrayList<>(List.of(name));
    Json committed = part(cluster, "configuration");
    for (Json configuration : List.of(committed, part(committed, "proposed"))) {
      for (Json seat : configuration.objects("seats")) {
        members.add(requireNonNullElse(seat.text("node"), ""));
      }
    }
    return members;
  }

  List<Appended.Copy> copiesOf(long sequence) throws ClientException {
    String path = "/messages/" + sequence;
    try {
      List<Appended.Copy> copies = Appended.copiesIn(node.json(path, null));
      if (!copies.isEmpty()) { // only the active master lists them
        return copies;
      }
    } catch (ProblemException e) {
      if (e.status() != 404) { // a standby may be behind
        throw e;
      }
    }
    return Appended.copiesIn(relay(node, name, path, null));
  }

  /** Tries twice: a load balancer may choose the master itself, which answers 404. */
  private static Json relay(Transport node, String name, String path, @Nullable Duration timeout)
      throws ClientException {
    for (int attempt = 1; ; attempt++) {
      try {
        return node.json("/nodes/" + NamedStream.encode(name) + path, timeout);
      } catch (ProblemException e) {
        if (e.status() != 404 && e.status() != 502) {
          throw e;
        } else if (attempt == 2) {
          throw unavailable("The master " + name + " does not answer: " + e.problem().detail());
        }
      }
    }
  }

  private static Json part(Json object, String member) {
    return requireNonNullElse(object.object(member), new Json(Map.of()));
  }
}
