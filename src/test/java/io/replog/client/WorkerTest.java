package io.replog.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.replog.client.Claim.Result;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class WorkerTest {
  private static final String JSON = "application/json";
  private static final String PROBLEM = "application/problem+json";

  @AutoClose private final StubNode node = new StubNode();
  @AutoClose private final ReplogClient client = new ReplogClient(node.url());

  private StubNode leases(int status, String data) {
    return node.answers(
        200,
        JSON,
        "{\"name\":\"o/a b\",\"from\":\"1\",\"next\":\"2\",\"status\":%d,%s}"
            .formatted(status, data));
  }

  private void work(Claim.Handler handler) throws ClientException {
    client.work("r", "o/", Claim.Options.DEFAULT, handler);
  }

  @Test
  void pagesArriveExactlyAndOnlyFinishedOnesMoveTheReader() throws ClientException {
    String values = "[1.10, \"\\u00fc,}\"," + "[".repeat(2000) + "]".repeat(2001);
    node.answers(204, JSON, "").answers(504, PROBLEM, "{}");
    leases(200, "\"messages\":" + values);
    leases(200, "\"messages\":[]").answers(204, JSON, "");
    leases(200, "\"contentType\":\"text/plain; charset=latin1\",\"base64\":\"/A==\"")
        .answers(204, JSON, "");
    List<String> pages = new ArrayList<>();

    work(
        claim -> {
          pages.add(claim.page().text());
          return pages.size() == 1 ? Result.FAILED : Result.DONE_AND_STOP;
        });

    assertThat(pages).containsExactly(values, "ü");
    assertThat(node.requests())
        .filteredOn(one -> one.line().equals("PUT /v1/readers/r/o/a%20b"))
        .map(one -> one.header("If-match") + " " + one.body())
        .containsExactly("1 2", "1 2");
  }

  @Test
  void aConflictIsReportedAndTheWorkGoesOnUntilAPositionFindsNoRoom() {
    for (int status : List.of(412, 400, 410)) {
      leases(200, "\"messages\":[1]").answers(status, PROBLEM, "{}");
    }
    leases(200, "\"messages\":[1]").answers(504, PROBLEM, "{}").answers(404, PROBLEM, "{}");
    leases(200, "\"messages\":[1]").answers(507, PROBLEM, "{\"title\":\"No room\"}");
    List<Integer> conflicts = new ArrayList<>();
    var handler =
        new Claim.Handler() {
          @Override
          public Result handle(Claim claim) {
            return Result.DONE;
          }

          @Override
          public void onConflict(Claim claim, ProblemException cause) {
            conflicts.add(cause.problem().status());
          }
        };

    assertThatThrownBy(() -> work(handler)).hasMessage("No room");
    assertThat(conflicts).containsExactly(412, 400, 410, 404);
  }

  @Test
  void aHoleEndsTheWorkAndADeletedStreamDoesNot() {
    leases(404, "\"detail\":\"deleted\"");
    leases(410, "\"detail\":\"trimmed\"");

    assertThatThrownBy(() -> work(_ -> Result.DONE))
        .hasMessage("The stream o/a b cannot be read at 1");
    assertThat(node.requests()).hasSize(2);
  }

  @Test
  void aStreamWithNothingLeftIsReportedBeforeTheReaderMoves() {
    leases(200, "\"skipped\":3,\"messages\":[]");
    var handler =
        new Claim.Handler() {
          @Override
          public Result handle(Claim claim) {
            return Result.DONE;
          }

          @Override
          public void onAllSkipped(Claim claim) {
            throw new IllegalStateException("missed " + claim.skipped());
          }
        };

    assertThatThrownBy(() -> work(handler)).hasMessage("missed 3");
    assertThat(node.requests()).hasSize(1);
  }
}
