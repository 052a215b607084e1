package io.replog.http.admin;

import io.replog.http.problem.Json;
import io.replog.http.problem.ProblemException;
import io.replog.http.request.StrictJsonReader;
import io.replog.node.api.Faults;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import tools.jackson.core.JsonToken;

/**
 * Reads and writes the JSON of injected faults, for {@link FaultsController} and the dashboard's
 * {@code NodeProxyController}.
 */
public final class FaultsBody {
  private static final List<String> MEMBERS =
      List.of(
          "delayMs",
          "errorRate",
          "errorPhase",
          "drop",
          "partitionedFrom",
          "diskFull",
          "fsyncDelayMs");
  private static final Duration MAX_DELAY = Duration.ofHours(1);

  private static final int MAX_NODES = 1000;
  private static final int MAX_ID_LENGTH = 253;

  private FaultsBody() {}

  /**
   * Parses a request body.
   *
   * @param defaults values of fields that the body leaves out
   * @throws ProblemException if the body is not valid
   */
  public static Faults read(byte[] bytes, Faults defaults) {
    Map<String, Object> members = StrictJsonReader.members(bytes, MEMBERS, FaultsBody::value);
    return new Faults(
        member(members, "delayMs", defaults.delay()),
        member(members, "errorRate", defaults.errorRate()),
        member(members, "errorPhase", defaults.errorAfterWrite()),
        member(members, "drop", defaults.dropRate()),
        member(members, "partitionedFrom", defaults.partitionedFrom()),
        member(members, "diskFull", defaults.diskFull()),
        member(members, "fsyncDelayMs", defaults.fsyncDelay()));
  }

  @SuppressWarnings("unchecked") // value() returns the type of the default
  private static <T> T member(Map<String, Object> members, String name, T defaultValue) {
    return (T) members.getOrDefault(name, defaultValue);
  }

  /** Returns the JSON with all fields. */
  public static byte[] json(Faults faults) {
    return Json.bytes(
        json -> {
          json.writeStartObject();
          json.writeNumberProperty("delayMs", faults.delay().toMillis());
          json.writeNumberProperty("errorRate", faults.errorRate());
          json.writeStringProperty("errorPhase", faults.errorAfterWrite() ? "after" : "before");
          json.writeNumberProperty("drop", faults.dropRate());
          json.writeArrayPropertyStart("partitionedFrom");
          for (String node : new TreeSet<>(faults.partitionedFrom())) {
            json.writeString(node);
          }
          json.writeEndArray();
          json.writeBooleanProperty("diskFull", faults.diskFull());
          json.writeNumberProperty("fsyncDelayMs", faults.fsyncDelay().toMillis());
          json.writeEndObject();
        });
  }

  private static Object value(String name, StrictJsonReader value) {
    return switch (name) {
      case "delayMs", "fsyncDelayMs" ->
          Duration.ofMillis(value.wholeNumber(0, MAX_DELAY.toMillis()));
      case "errorRate", "drop" -> value.fraction();
      case "errorPhase" -> isAfter(value);
      case "partitionedFrom" -> nodes(value);
      case "diskFull" -> value.bool();
      default -> throw new IllegalStateException("unknown member: " + name);
    };
  }

  private static boolean isAfter(StrictJsonReader value) {
    return switch (value.keyword()) {
      case "before" -> false;
      case "after" -> true;
      default -> throw value.invalidValue("must be \"before\" or \"after\"");
    };
  }

  private static Set<String> nodes(StrictJsonReader value) {
    if (value.token() != JsonToken.START_ARRAY) {
      throw value.invalidValue("must be a list of node ids");
    }
    Set<String> nodes = new LinkedHashSet<>();
    while (value.next() != JsonToken.END_ARRAY) {
      String id = value.text();
      nodes.add(id);
      if (nodes.size() > MAX_NODES || id.length() > MAX_ID_LENGTH) {
        throw value.invalidValue(
            "may have at most %d node ids of %d characters".formatted(MAX_NODES, MAX_ID_LENGTH));
      }
    }
    return Set.copyOf(nodes);
  }
}
