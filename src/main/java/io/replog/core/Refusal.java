package io.replog.core;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The reason for which a master rejected an append before it assigned a sequence. */
public sealed interface Refusal {
  /**
   * This node is not the active master. {@code active} is the URL of the active master, if known.
   */
  record NotMaster(@Nullable String active) implements Refusal {}

  /** This node is a master but not active, and it does not know an active one. */
  record NotActive(String why) implements Refusal {}

  /**
   * Too few voting secondaries respond, so the log is read-only.
   *
   * @param missing names the silent secondaries, for users; null if none is known to be silent
   */
  record NoQuorum(int needed, int available, @Nullable String missing) implements Refusal {
    public NoQuorum(int needed, int available) {
      this(needed, available, null);
    }
  }

  /** The maximum number of appends is already waiting. */
  record Overloaded(int limit) implements Refusal {}

  /** The client's token has appended more than {@code limit} bytes a second. */
  record RateExceeded(long limit) implements Refusal {}

  /** The master's disk does not take entries now. The master retries by itself. */
  record DiskFull(String detail) implements Refusal {}

  /** The master's disk has failed. The node needs a restart. */
  record DiskFailed(String detail) implements Refusal {}

  /** {@code expectedSequence} is not the next sequence. */
  record SequenceMismatch(long expected, long next) implements Refusal {}

  /** An earlier append used the same idempotency key for other messages. */
  record KeyReused(String key, long sequence) implements Refusal {}

  /**
   * Some keys of an import's batch belong to earlier messages, in the log or in the batch.
   *
   * @param indexes the positions of these keys in the batch, from 0
   */
  record KeysReused(List<Integer> indexes) implements Refusal {}

  /** An import of stream frames or of keys is not possible, or not like this. */
  record BadImport(String why) implements Refusal {}

  /** A cap, a cut or an erasure needs compaction, which the operator has turned off. */
  record CompactionOff() implements Refusal {}

  /** The write concern asks for more copies than the cluster has. */
  record TooManyCopies(int asked, int declared) implements Refusal {}

  /**
   * Write concern {@code certified} is not available in this cluster. {@code why} says what is
   * missing.
   */
  record NoEvidence(String why) implements Refusal {}
}
