package io.replog.http.response;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.AppendOutcome.Appended;
import io.replog.core.AppendOutcome.Copy;
import io.replog.core.WriteConcern;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class AppendedJsonTest {
  @Test
  void noMemberComesFromTheResponseBefore() {
    var all = new WriteConcern.All();
    var copies = List.of(new Copy("m", true, true, 1));
    var before = new Appended(1, 1, 1, all, true, true, true, false, copies);
    Map.of(
            "{\"sequence\":22,\"epoch\"",
                new Appended(22, 22, 1, all, true, true, true, false, copies),
            "{\"firstSequence\":2,\"lastSequence\":3,",
                new Appended(2, 3, 1, all, true, true, true, false, copies),
            "\"epoch\":2", new Appended(1, 1, 2, all, true, true, true, false, copies),
            "\"w\":2",
                new Appended(1, 1, 1, new WriteConcern.Copies(2), true, true, true, false, copies),
            "\"j\":false", new Appended(1, 1, 1, all, false, true, true, false, copies),
            "\"satisfied\":false", new Appended(1, 1, 1, all, true, false, true, false, copies),
            "\"committed\":false", new Appended(1, 1, 1, all, true, true, false, false, copies),
            "\"copies\":[]}", new Appended(1, 1, 1, all, true, true, true, false, List.of()))
        .forEach(
            (member, appended) -> {
              assertThat(new String(AppendedJson.of(before, false), UTF_8)).doesNotContain(member);
              assertThat(new String(AppendedJson.of(appended, false), UTF_8)).contains(member);
            });
  }
}
