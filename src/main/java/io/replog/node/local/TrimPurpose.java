package io.replog.node.local;

/** What becomes of the entries that a trim removes from the nodes' logs. */
public enum TrimPurpose {
  /** The archive keeps them. */
  FREE_DISK,

  /** The cluster gives up their last copy. */
  DELETE
}
