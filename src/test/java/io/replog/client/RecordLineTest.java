package io.replog.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares {@link RecordLine} with the JSON parser. */
class RecordLineTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "plain",
        "привіт \ud83d\ude00",
        "\\\\",
        "\\\"",
        "{\\\"a\\\":\\\"\\\\\\\"\\\",\\\"hash\\\":\\\"x\\\"} end",
        "\\b\\f\\n\\r\\t\\u001E\\u2028\\uD83D\\uDE00"
      })
  void theLineOfANodeGivesTheSameRecordAndADamagedOneNoOther(String text) throws IOException {
    for (String key : List.of("", "\"key\":\"" + text + "\",")) {
      String line =
          "{\"sequence\":12,\"epoch\":3,\"timestamp\":1799402986036,%s\"message\":\"%s\","
                  .formatted(key, text)
              + "\"hash\":\"1acdf75f\",\"cursor\":\"12-1acdf75f\"}";
      assertThat(RecordLine.parse(line)).isNotNull().isEqualTo(parsed(line));
      for (int at = 0; at < line.length(); at++) {
        assertThat(RecordLine.parse(line.substring(0, at))).isNull();
        for (String other : List.of("", "\"", "\\", "x", "7")) {
          String damaged = line.substring(0, at) + other + line.substring(at + 1);
          LogRecord record = RecordLine.parse(damaged);
          if (record != null) {
            assertThat(record).isEqualTo(parsed(damaged));
          }
        }
      }
    }
  }

  private static LogRecord parsed(String line) throws IOException {
    return LogRecord.of(Json.read(line), line);
  }
}
