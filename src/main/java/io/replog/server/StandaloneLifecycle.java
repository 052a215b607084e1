package io.replog.server;

import io.micronaut.context.ApplicationContext;
import io.replog.config.Settings;
import io.replog.http.settings.ProxyTimeouts;
import io.replog.node.api.Node;
import io.replog.node.membership.ClusterEnvironment;
import io.replog.storage.DataDirectory;
import java.util.function.Supplier;

/** A node outside Kubernetes. It has no predecessor and no successor, and reports to nobody. */
final class StandaloneLifecycle implements ProcessLifecycle {
  @Override
  public ProxyTimeouts proxyTimeouts() {
    return ProxyTimeouts.DEFAULT;
  }

  @Override
  public DataDirectory open(Supplier<DataDirectory> open) {
    return open.get();
  }

  @Override
  public boolean mayBeginLog(String id) {
    return id.equals(Settings.FIRST_MASTER);
  }

  @Override
  public ClusterEnvironment clusterEnvironment() {
    return ClusterEnvironment.NONE;
  }

  @Override
  public boolean handOverClients(ApplicationContext context, Node node, Runnable stopNode) {
    return false;
  }
}
