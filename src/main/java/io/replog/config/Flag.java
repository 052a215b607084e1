package io.replog.config;

import org.jspecify.annotations.Nullable;

/**
 * The command line option of a setting.
 *
 * @param label stands for the value in {@code --help}; null for a flag that needs no value
 */
public record Flag(String name, @Nullable String label, Scope scope) {
  /** The commands that have the flag. */
  public enum Scope {
    NODES,
    /** Like {@link #NODES}, but {@code --help} omits the flag. */
    NODES_HIDDEN,
    MASTER,
    SECONDARY,
    CLUSTER,
    CLIENTS
  }

  /** Returns whether the command that runs this kind of node has the flag. */
  public boolean isOf(NodeKind kind) {
    return switch (scope) {
      case NODES, NODES_HIDDEN -> true;
      case MASTER -> kind == NodeKind.MASTER;
      case SECONDARY -> kind == NodeKind.SECONDARY;
      case CLUSTER, CLIENTS -> false;
    };
  }
}
