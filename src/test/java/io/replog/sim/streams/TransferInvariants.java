package io.replog.sim.streams;

import io.replog.core.Entry;
import io.replog.core.stream.StreamRow;
import io.replog.sim.compaction.ForgettingModel;
import io.replog.sim.harness.Violation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Checks that commits are whole, once, and true to their conditions. It knows only what {@link
 * TransferClients} have got, and the text of the committed entries. An append to an account is
 * {@code TRANSFER AMOUNT AT}, where {@code AT} is its condition, or -1. An append to the ledger has
 * the position of the job whose effect it is.
 */
public final class TransferInvariants {
  /** The {@link ForgettingModel} checks the data of streams with this prefix. */
  public static final String PREFIX = ForgettingModel.PREFIX + "bank/";

  static final List<String> ACCOUNTS = IntStream.range(0, 3).mapToObj(i -> PREFIX + i).toList();
  static final String LEDGER = PREFIX + "ledger";
  static final String READER = "clerk";

  private record End(String offset, long balance) {}

  private final Map<String, List<End>> ends = new HashMap<>();

  /** The sequence of each stream's last {@code create} or {@code state}. */
  private final Map<String, Long> anchors = new HashMap<>();

  private final Set<String> restated = new HashSet<>();
  private final Set<String> stored = new HashSet<>();
  private final Set<String> transfers = new HashSet<>();
  private final Set<String> refused = new HashSet<>();

  TransferInvariants() {
    ACCOUNTS.forEach(
        name -> ends.put(name, new ArrayList<>(List.of(new End(StreamModel.BEGINNING, 0)))));
  }

  int appendsOf(String account) {
    return ends.get(account).size() - 1;
  }

  String offset(String account, int appends) {
    return ends.get(account).get(appends).offset();
  }

  /** Takes the next committed entry. */
  void onCommitted(Entry entry) {
    StreamText text = ForgettingModel.concerns(entry) ? StreamText.of(entry) : null;
    if (text == null
        || !text.name().startsWith(PREFIX)
        || text.name().startsWith(MailClients.PREFIX)) {
      return;
    }
    if (text.is("create") || text.is("state")) {
      anchors.put(text.name(), entry.sequence());
    }
    if (text.is("state")) {
      restated.add(text.name());
    }
    if (!text.is("append")) {
      return;
    }
    String[] words = text.body().split(" ", -1);
    if (!stored.add(text.name() + " " + words[0]) || refused.contains(words[0])) {
      throw new Violation("T2", text + " was stored or refused before");
    }
    if (!text.name().equals(LEDGER)) {
      int at = Integer.parseInt(words[2]);
      if (at >= 0 && at != appendsOf(text.name())) {
        throw new Violation("T2", text + " violates its condition");
      }
      List<End> account = ends.get(text.name());
      account.add(new End(text.offset(), account.getLast().balance() + Long.parseLong(words[1])));
      transfers.add(words[0]);
    }
  }

  void onAcknowledged(String transfer) {
    if (!transfers.contains(transfer)) {
      throw new Violation("T2", "the log lacks the acknowledged " + transfer);
    }
  }

  /** Takes the refusal of a transfer's only attempt. */
  void onRefused(String transfer) {
    refused.add(transfer);
    if (transfers.contains(transfer)) {
      throw new Violation("T2", "the log has the refused " + transfer);
    }
  }

  /**
   * Checks the rows that the readers of a node get at one moment. A node that replays a trimmed or
   * compacted log has a row only from its {@code state} entry on, and is not up to date before. So
   * the check passes over a table that lacks a row, but only until the node has applied that entry.
   */
  void checkTable(String node, long applied, Function<String, StreamRow> rows) {
    boolean lacksRow = false;
    for (Map.Entry<String, Long> anchor : anchors.entrySet()) {
      if (rows.apply(anchor.getKey()) == null) {
        if (applied >= anchor.getValue()) {
          throw new Violation("T1", node + " lacks the row of " + anchor.getKey());
        }
        lacksRow |= restated.contains(anchor.getKey());
      }
    }
    if (lacksRow) {
      return;
    }
    long sum = 0;
    for (String name : ACCOUNTS) {
      StreamRow row = rows.apply(name);
      sum += row == null ? 0 : ends.get(name).get((int) row.end().n()).balance();
    }
    StreamRow jobs = rows.apply(ACCOUNTS.getFirst());
    StreamRow ledger = rows.apply(LEDGER);
    long finished = jobs == null ? 0 : jobs.position(READER).n();
    long effects = ledger == null ? 0 : ledger.end().n();
    if (sum != 0 || finished != effects) {
      throw new Violation(
          "T1",
          "%s has the sum %d, and %d effects of %d jobs".formatted(node, sum, effects, finished));
    }
  }
}
