package io.replog.client;

import static java.util.Objects.requireNonNullElse;

import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The entry or batch that a node has named for a {@link KeyedAppend}. Its sequence and epoch
 * identify it, because other entries can have the same key or text. Once the master has forgotten
 * the key, this class finds out by reads whether the entry exists and has its copies.
 */
final class PendingEntry {
  private final Append append;
  private final long first;
  private final long last;
  private final long epoch;
  private @Nullable Appended firstAnswer;
  private boolean isCommitted;
  private boolean isRolledBack;
  private boolean isUnsatisfiable;

  /** Whoever has this entry has got the append: its last entry, or after a trim a later one. */
  private long witness;

  PendingEntry(Append append, long first, long epoch) {
    this.append = append;
    this.first = first;
    this.last = first + append.messages().size() - 1;
    this.epoch = epoch;
    this.witness = last;
  }

  boolean isAt(long sequence, long ofEpoch) {
    return sequence == first && ofEpoch == epoch;
  }

  /** After a rollback, a repetition may get the same sequence from the next master. */
  boolean isReplacedBy(long sequence, long ofEpoch) {
    return sequence == first && ofEpoch > epoch;
  }

  /** Returns an expected sequence that no log can meet while it has this entry. */
  long guard() {
    return Math.min(first, requireNonNullElse(append.expectedSequence(), first));
  }

  /** Returns the answer for the caller, to whom the client's own waiting is no replay. */
  Appended onAnswer(Appended answer) {
    isCommitted |= answer.committed();
    if (firstAnswer == null) {
      firstAnswer = answer;
    }
    return answer.withReplayed(firstAnswer.replayed());
  }

  boolean hasAnswer() {
    return firstAnswer != null;
  }

  boolean needsSignatures() {
    return firstAnswer != null && firstAnswer.json().contains("\"w\":\"certified\"");
  }

  boolean isRolledBack() {
    return isRolledBack;
  }

  /** Returns whether the entry is committed, but a trim has taken what could show the rest. */
  boolean isUnsatisfiable() {
    return isUnsatisfiable;
  }

  /** Returns the failure of the whole append, which tells where to look for the entry. */
  ClientException explain(ClientException failure) {
    ClientException explained =
        failure instanceof LostAnswerException
            ? new LostAnswerException(
                "%s; the append had got the sequence %s in epoch %s"
                    .formatted(failure.getMessage(), first, epoch),
                failure.getCause())
            : failure;
    explained.setOutcomeUnknown(true);
    explained.setKeyUnreliable();
    return explained;
  }

  /** Returns the entry's state; null if it is rolled back, or if no read shows it yet. */
  @Nullable Appended lookUp(Transport node) throws ClientException {
    // first the epoch, so that the read is of this epoch or a later one
    ActiveNode master = ActiveNode.behind(node, null);
    String path = "/messages?from=" + first + "&limit=1&concern=linearizable&show=entries";
    try (RecordStream records = RecordStream.lines(node, path)) {
      LogRecord found = records.nextLine();
      if (found == null || found.epoch() != epoch) {
        if (found != null || master.lastSequence() < first) {
          onAbsence(master, found);
        }
        return null;
      }
      isCommitted = true;
    } catch (ProblemException e) {
      if (e.status() != 410) {
        throw e;
      } else if (!isCommitted) {
        throw LostAnswerException.unknown("the log is trimmed past the entry");
      }
    }
    return state(node, master);
  }

  private void onAbsence(ActiveNode master, @Nullable LogRecord inItsPlace) throws ClientException {
    if (master.epoch() <= epoch) {
      throw ActiveNode.unavailable("The log lacks the entry, but no later master leads");
    } else if (isCommitted) {
      throw HoleCheck.hole(last, "the append was not repeated", true);
    } else if (inItsPlace != null && Objects.equals(inItsPlace.key(), append.key())) {
      throw LostAnswerException.unknown(
          "an entry with the same key has replaced the entry, perhaps an unanswered repetition");
    }
    isRolledBack = true;
  }

  private Appended state(Transport node, ActiveNode master) throws ClientException {
    String w = (append.w() == null ? master.defaultW() : append.w()).toLowerCase(Locale.ROOT);
    boolean journal = requireNonNullElse(append.journal(), master.defaultJournal());
    List<Appended.Copy> copies = copies(master);
    List<String> holders =
        copies.stream()
            .filter(copy -> journal ? copy.durable() : copy.stored())
            .map(Appended.Copy::node)
            .toList();
    boolean isSatisfied =
        switch (w) {
          case "majority" -> true;
          case "certified" -> hasReceipt(node);
          default ->
              w.matches("\\d{1,9}")
                  ? holders.size() >= Integer.parseInt(w)
                  : holders.containsAll(master.members());
        };
    boolean isReplayed = firstAnswer != null && firstAnswer.replayed();
    return new Appended(first, last, epoch, journal, isSatisfied, true, isReplayed, copies, "")
        .withJson(w);
  }

  private List<Appended.Copy> copies(ActiveNode master) throws ClientException {
    try {
      return master.copiesOf(Math.max(last, Math.min(witness, master.lastSequence())));
    } catch (ProblemException e) {
      if (e.status() != 410) {
        throw e;
      }
      isUnsatisfiable = witness >= master.lastSequence();
      witness = master.lastSequence();
      return isUnsatisfiable ? List.of() : copies(master);
    }
  }

  private boolean hasReceipt(Transport node) throws ClientException {
    try {
      node.get("/messages/" + last + "/receipt", "application/json").close();
      return true;
    } catch (ProblemException e) {
      isUnsatisfiable = e.status() == 410;
      if (isUnsatisfiable || e.problem().name().equals("not-certified")) {
        return false;
      }
      throw e;
    }
  }
}
