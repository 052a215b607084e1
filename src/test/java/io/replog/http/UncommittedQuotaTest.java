package io.replog.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.replog.core.AppendOutcome;
import io.replog.core.AppendRequest;
import io.replog.core.Refusal;
import io.replog.http.access.AccessSettings;
import io.replog.trust.TestIdentities;
import io.replog.trust.Tokens;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the limits on a token's appends that are not committed or not certified yet. */
@Timeout(60)
class UncommittedQuotaTest {
  private static final String BULK = "token-of-a-bulk-loader";
  private static final String WEB = "token-of-a-web-server";
  private static final byte[] MESSAGE = "a".repeat(1 << 20).getBytes(UTF_8);
  private static final long BEYOND_LIMIT = Runtime.getRuntime().maxMemory() / 8 / MESSAGE.length;

  private final Tokens tokens = Tokens.parse("bulk append " + BULK + "\nweb append " + WEB);

  @AutoClose
  private final Api api =
      Api.guarded(new AccessSettings(() -> tokens, TestIdentities.tls("ours"), false, false));

  private int append(String token) {
    api.node.appends.clear();
    return api.post("/messages?w=1", "text/plain", MESSAGE, "Authorization", "Bearer " + token)
        .status();
  }

  private int lastOfManyAppends() {
    for (int i = 0; i < BEYOND_LIMIT; i++) {
      append(BULK);
    }
    return append(BULK);
  }

  @Test
  void aTokenThatOutrunsTheMajorityIsRejectedUntilItsEntriesAreCommitted() {
    api.node.appendUncommitted("a");
    api.node.outcome =
        request ->
            new AppendOutcome.Appended(
                1, 1, 1, request.concern(), false, true, false, false, List.of());
    assertThat(lastOfManyAppends()).isEqualTo(503);
    assertThat(append(WEB)).isEqualTo(201);

    api.node.append("committed");
    api.node.appendUncommitted("b");
    await().until(() -> append(BULK) == 201); // the token may also have exceeded its rate
  }

  @Test
  void shortAppendsCountToo() {
    api.node.appendUncommitted("a");
    api.node.outcome =
        request ->
            new AppendOutcome.Appended(
                1, 1, 1, request.concern(), false, true, false, false, List.of());
    assertThat(lastOfManyAppends()).isEqualTo(503);

    byte[] message = "a".repeat(4_000).getBytes(UTF_8);
    int accepted = 0;
    while (accepted < 1_000
        && api.post("/messages?w=1", "text/plain", message, "Authorization", "Bearer " + BULK)
                .status()
            == 201) {
      accepted++;
    }
    assertThat(accepted).isLessThan(MESSAGE.length / message.length + 2);
  }

  @Test
  void batchesOfEmptyMessagesExceedTheRateOfATokenBesideAnotherToken() {
    assertThat(append(WEB)).isEqualTo(201);
    assertThat(api.node.appends).extracting(AppendRequest::token).containsExactly("web");
    byte[] batch = ("{\"messages\":[" + "\"\",".repeat(99_999) + "\"\"]}").getBytes(UTF_8);
    api.node.outcome = _ -> new AppendOutcome.Refused(new Refusal.SequenceMismatch(1, 2));

    await()
        .untilAsserted(
            () ->
                assertThat(
                        api.post(
                                "/messages",
                                "application/json",
                                batch,
                                "Authorization",
                                "Bearer " + BULK)
                            .json())
                    .containsEntry("limit", 16 << 20));
    assertThat(append(WEB)).isEqualTo(412);
  }

  @Test
  void aTokenCannotTakeAllPlacesInTheQueueForSignatures() throws Exception {
    api.node.answers = false;
    for (int i = 1; i <= 96; i++) {
      var _ = api.later(certified(BULK));
    }
    await().until(() -> api.node.waiting() == 96);

    assertThat(api.later(certified(BULK)).get().status()).isEqualTo(503);
    var _ = api.later(certified(WEB));
    await().until(() -> api.node.waiting() == 97);
  }

  private HttpRequest certified(String token) {
    return api.request("/messages", "Authorization", "Bearer " + token)
        .header("Content-Type", "application/json")
        .POST(BodyPublishers.ofString("{\"message\":\"m\",\"w\":\"certified\"}"))
        .build();
  }

  @Test
  void rejectedAppendsDoNotCount() {
    api.node.appendUncommitted("a");
    api.node.outcome = _ -> new AppendOutcome.Refused(new Refusal.SequenceMismatch(1, 2));
    int mismatch = append(BULK);
    assertThat(lastOfManyAppends()).isEqualTo(mismatch).isNotEqualTo(503);
  }
}
