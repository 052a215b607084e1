package io.replog.node.read;

/** Why a node cannot confirm that it has every acknowledged change. */
public sealed interface Doubt extends MasterCalls.Reply {
  /** The node has not got the read index in time, or has not reached it. */
  record Late() implements Doubt {}

  /** The node has committed entries that the master lacks, after a recovery or a restore. */
  record Diverged() implements Doubt {}

  /** The node is not the active master, and knows of none that it may ask. */
  record NoMaster() implements Doubt {}

  /** The call to the master has ended with this HTTP status, and without a read index. */
  record CallFailed(int status) implements Doubt {}

  /** The node is the active master, and too few secondaries have answered. */
  record NoQuorum(int needed, int available) implements Doubt {}

  /** The import of a compacted log is unfinished, so the table may have a part of a commit. */
  record Importing() implements Doubt {}

  /** Too many reads wait for a quorum. */
  record Overloaded() implements Doubt {}
}
