package io.replog.http.claim;

import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamRequest;
import io.replog.http.problem.ProblemException;
import io.replog.http.request.Rfc3339;
import io.replog.http.request.StrictJsonReader;
import io.replog.node.claim.LeaseAction;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;

/** The body of {@code POST /v1/leases/READER/NAME}. */
final class LeaseBody {
  private static final String ACTIONS = "renew, release, fail, defer, park, retry or skip";
  private static final String LEASE = "the member \"lease\" of the claimed page";
  private static final String FROM =
      "the reader's position, as \"from\" in the pool's view shows it";

  private static final List<String> FLAGS = List.of("force", "wakeOnAppend", "onlyFailed");
  private static final long MAX_WAIT_MILLIS = StreamRequest.MAX_TTL_SECONDS * 1000;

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
    List<String> allowed =
        List.of(
            "action",
            "lease",
            "error",
            "pauseMs",
            "until",
            "delayMs",
            "wakeOnAppend",
            "from",
            "force",
            "onlyFailed");
    LeaseBody body = new LeaseBody(StrictJsonReader.members(bytes, allowed, LeaseBody::value));
    String name = body.take("action", String.class, "one of " + ACTIONS);
    LeaseAction action =
        switch (name) {
          case "renew" -> new LeaseAction.Renew(body.take("lease", String.class, LEASE));
          case "release" -> new LeaseAction.Release(body.take("lease", String.class, LEASE));
          case "fail" -> body.fail();
          case "defer" -> body.defer();
          case "park" ->
              new LeaseAction.Park(body.take("lease", String.class, LEASE), body.error());
          case "retry" ->
              new LeaseAction.Retry(
                  body.take("from", Offset.class, FROM), body.isTrue("onlyFailed"));
          case "skip" -> skip.apply(body.take("from", Offset.class, FROM), body.isTrue("force"));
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
    if (json.token().isStructStart() && !FLAGS.contains(member)) {
      throw json.invalidValue("must be " + (member.endsWith("Ms") ? "a number" : "a string"));
    }
    return switch (member) {
      case "error" -> json.anyText(); // a client may have cut it within a character
      case "pauseMs", "delayMs" -> Duration.ofMillis(json.wholeNumber(0, MAX_WAIT_MILLIS));
      case "until" -> time(json);
      case "from" -> offset(json);
      case "force", "wakeOnAppend", "onlyFailed" -> json.bool();
      default -> json.keyword();
    };
  }

  private static long time(StrictJsonReader json) {
    try {
      return Rfc3339.millisRoundedUp("it", json.text());
    } catch (IllegalArgumentException e) {
      throw json.invalidValue("is not valid: " + e.getMessage());
    }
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
        error(),
        members.remove("pauseMs") instanceof Duration pause ? pause : null);
  }

  private LeaseAction defer() {
    String lease = take("lease", String.class, LEASE);
    boolean wakes = isTrue("wakeOnAppend");
    if (members.containsKey("until") == members.containsKey("delayMs")) {
      throw ProblemException.invalid("the action defer needs either \"until\" or \"delayMs\"");
    }
    return members.remove("until") instanceof Long until
        ? new LeaseAction.Defer(lease, until, false, wakes)
        : new LeaseAction.Defer(
            lease, take("delayMs", Duration.class, "a delay").toMillis(), true, wakes);
  }

  private String error() {
    return members.remove("error") instanceof String error ? error : "";
  }

  private boolean isTrue(String flag) {
    return Boolean.TRUE.equals(members.remove(flag));
  }

  private <T> T take(String member, Class<T> type, String meaning) {
    Object value = members.remove(member);
    if (value == null || value.equals("")) {
      throw ProblemException.invalid("\"%s\" is required: it is %s".formatted(member, meaning));
    }
    return type.cast(value);
  }
}
