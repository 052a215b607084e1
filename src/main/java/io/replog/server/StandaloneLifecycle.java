package io.replog.server;

import io.micronaut.context.ApplicationContext;
import io.micronaut.context.ApplicationContextBuilder;
import io.replog.config.Settings;
import io.replog.http.settings.ProxyTimeouts;
import io.replog.node.api.Node;
import io.replog.node.membership.ClusterEnvironment;
import io.replog.storage.DataDirectory;
import java.util.Map;
import java.util.function.Supplier;

/** A node outside Kubernetes. It has no predecessor and no successor, and reports to nobody. */
final class StandaloneLifecycle implements ProcessLifecycle {
  @Override
  public ProxyTimeouts proxyTimeouts() {
    return ProxyTimeouts.DEFAULT;
  }

  @Override
  public void configure(ApplicationContextBuilder context, Map<String, Object> properties) {}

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
  public void onCreated(ApplicationContext context, Node node, boolean knowsMembers) {}

  @Override
  public void onStarted(ApplicationContext context, Node node, boolean knowsMembers) {}

  @Override
  public void leave(Node node) {}

  @Override
  public boolean handOverClients(ApplicationContext context, Node node, Runnable stopNode) {
    return false;
  }

  @Override
  public void onNodeStopped() {}

  @Override
  public void close() {}
}
