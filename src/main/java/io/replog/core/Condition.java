package io.replog.core;

/**
 * A reason why a node that answers cannot do its work. No safety rule depends on a condition.
 *
 * @param sinceMs milliseconds for which the node has had the condition
 * @param detail the measurement, as a text for users
 */
public record Condition(String node, Kind condition, long sinceMs, String detail) {
  /** The end of the detail of a disk that has only reached its reserve. */
  public static final String AT_RESERVE = "for deletions of streams";

  /** The names are part of the HTTP API and of the protocol between nodes. */
  public enum Kind {
    /** The disk takes no entries, or has reached its reserve. */
    DISK_FULL,
    /** An fsync has failed. */
    DISK_FAILED,
    /** An fsync does not return. */
    DISK_STALLED,
    /** Fsyncs have been slow for some seconds. */
    DISK_SLOW,
    /** A master hears the secondaries late again and again, while another master does not. */
    SLOW;

    /** Returns whether the node stores nothing durably, instead of only being slow. */
    public boolean stopsWork() {
      return this != DISK_SLOW && this != SLOW;
    }
  }

  /** Returns whether the node rejects entries. A disk at its reserve still takes them. */
  public boolean rejectsEntries() {
    return condition == Kind.DISK_FAILED
        || (condition == Kind.DISK_FULL && !detail.endsWith(AT_RESERVE));
  }

  /** Returns the same condition without the members that change while it lasts. */
  public Condition withoutMeasurements() {
    return new Condition(node, condition, 0, "");
  }
}
