package io.replog.http.stream;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.core.stream.StreamName;
import io.replog.http.problem.ProblemException;
import io.replog.http.request.StrictJsonReader;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import tools.jackson.core.JsonToken;

/** The body of a poll: {@code {"streams":{"NAME":"OFFSET"}}}. */
final class PollBody {
  private static final int MAX_STREAMS = 100;
  private static final String SHAPE =
      "\"streams\" must be an object with 1 to 100 names and their offsets, such as"
          + " {\"chats/42\":\"-1\"}";

  private PollBody() {}

  /**
   * Returns the start of each stream.
   *
   * @throws ProblemException 400, if the body is not valid
   */
  static Map<String, Start> parse(byte[] body) {
    Map<String, Start> starts = new HashMap<>();
    StrictJsonReader.read(
        body,
        List.of("streams"),
        (_, json) -> {
          if (json.token() != JsonToken.START_OBJECT) {
            throw ProblemException.invalid(SHAPE);
          }
          while (json.next() == JsonToken.PROPERTY_NAME) {
            String name = name(json.name());
            json.next();
            Start start = Start.parse("the offset of \"" + name + '"', json.keyword());
            if (starts.put(name, start) != null) {
              throw json.invalidValue("has \"" + name + "\" twice");
            }
          }
        });
    if (starts.isEmpty() || starts.size() > MAX_STREAMS) {
      throw ProblemException.invalid(SHAPE);
    }
    return starts;
  }

  private static String name(String text) {
    if (!UTF_8.newEncoder().canEncode(text)) {
      throw ProblemException.invalid("a name has half a surrogate pair, which UTF-8 cannot encode");
    }
    try {
      return StreamName.check(text);
    } catch (IllegalArgumentException e) {
      throw ProblemException.invalid("\"%.80s\" is not valid: %s".formatted(text, e.getMessage()));
    }
  }
}
