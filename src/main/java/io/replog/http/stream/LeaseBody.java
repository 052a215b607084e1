package io.replog.http.stream;

import io.replog.core.stream.Offset;
import io.replog.http.problem.ProblemException;
import io.replog.http.request.StrictJsonReader;
import io.replog.node.claim.Claim;
import io.replog.node.claim.LeaseAction;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;

/** The body of {@code POST /v1/leases/READER/NAME}. */
final class LeaseBody {
  private static final String ACTIONS = "renew, release, fail, retry or skip";
  private static final String LEASE = "the member \"lease\" of the claimed page";
  private static final String FROM =
      "the reader's position, as \"from\" in the pool's view shows it";

  private final Map<String, Object> members;

  private LeaseBody(Map<String, Object> members) {
    this.members = members;
  }

  /**
   * Returns the action.
   *
   * @param skip makes the action for the offset of a skip, and whether it is forced
   * @throws ProblemException 400, if the body is not valid
   */
  static LeaseAction parse(byte[] bytes, BiFunction<Offset, Boolean, LeaseAction> skip) {
    List<String> allowed = List.of("action", "lease", "error", "pauseMs", "from", "force");
    LeaseBody body = new LeaseBody(StrictJsonReader.members(bytes, allowed, LeaseBody::value));
    String name = body.take("action", String.class, "one of " + ACTIONS);
    LeaseAction action =
        switch (name) {
          case "renew" -> new LeaseAction.Renew(body.take("lease", String.class, LEASE));
          case "release" -> new LeaseAction.Release(body.take("lease", String.class, LEASE));
          case "fail" -> body.fail();
          case "retry" -> new LeaseAction.Retry(body.take("from", Offset.class, FROM));
          case "skip" ->
              skip.apply(
                  body.take("from", Offset.class, FROM),
                  Boolean.TRUE.equals(body.members.remove("force")));
          default -> throw ProblemException.invalid("\"action\" must be " + ACTIONS);
        };
    for (String member : allowed) {
      if (body.members.containsKey(member)) {
        throw ProblemException.invalid("the action %s takes no \"%s\"".formatted(name, member));
      }
    }
    return action;
  }

  private static Object value(String member, StrictJsonReader json) {
    if (json.token().isStructStart() && !member.equals("force")) {
      throw json.invalidValue("must be " + (member.equals("pauseMs") ? "a number" : "a string"));
    }
    return switch (member) {
      case "error" -> json.anyText(); // a client may have cut it within a character
      case "pauseMs" -> Duration.ofMillis(json.wholeNumber(0, Claim.MAX_MILLIS));
      case "from" -> offset(json);
      case "force" -> json.bool();
      default -> json.keyword();
    };
  }

  private static Offset offset(StrictJsonReader json) {
    try {
      return Offset.parse(json.keyword());
    } catch (IllegalArgumentException e) {
      throw json.invalidValue("is not valid: " + e.getMessage());
    }
  }

  private LeaseAction fail() {
    return new LeaseAction.Fail(
        take("lease", String.class, LEASE),
        members.remove("error") instanceof String error ? error : "",
        members.remove("pauseMs") instanceof Duration pause ? pause : null);
  }

  private <T> T take(String member, Class<T> type, String meaning) {
    Object value = members.remove(member);
    if (value == null || value.equals("")) {
      throw ProblemException.invalid("\"%s\" is required: it is %s".formatted(member, meaning));
    }
    return type.cast(value);
  }
}
