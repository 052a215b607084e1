package io.replog.repair;

import io.replog.core.NodeState;
import io.replog.storage.log.RepairSource;
import java.net.URI;
import java.time.Duration;
import java.util.Set;
import java.util.UUID;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The other nodes, chance and the time, as checks and repairs see them. The simulator has its own.
 */
public interface RepairEnvironment {
  /**
   * Returns the nodes that may have a copy of the log, the most likely source first.
   *
   * @param state this node's durable state, null if it cannot be read
   */
  Set<URI> replicas(@Nullable NodeState state);

  RepairSource framesOf(URI replica);

  RandomGenerator random();

  UUID newStoreId();

  long nanoTime();

  void sleep(Duration time);
}
