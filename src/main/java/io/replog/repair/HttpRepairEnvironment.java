package io.replog.repair;

import io.replog.config.NodeSettings;
import io.replog.core.NodeState;
import io.replog.replication.http.PeerHttp;
import io.replog.storage.log.RepairSource;
import java.net.URI;
import java.time.Duration;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** The {@link RepairEnvironment} of a real process. */
public record HttpRepairEnvironment(NodeSettings settings, PeerHttp peers)
    implements RepairEnvironment {
  @Override
  public Set<URI> replicas(@Nullable NodeState state) {
    return new OtherReplicas(settings).urls(state);
  }

  @Override
  public RepairSource framesOf(URI replica) {
    return new PeerRepairSource(replica, peers);
  }

  @Override
  public RandomGenerator random() {
    return new SplittableRandom();
  }

  @Override
  public UUID newStoreId() {
    return UUID.randomUUID();
  }

  @Override
  public long nanoTime() {
    return System.nanoTime();
  }

  @Override
  public void sleep(Duration time) {
    try {
      Thread.sleep(time);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
