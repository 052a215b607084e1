package io.replog.server;

import io.micronaut.context.ApplicationContext;
import io.micronaut.context.ApplicationContextBuilder;
import io.replog.http.settings.ProxyTimeouts;
import io.replog.node.api.Node;
import io.replog.node.membership.ClusterEnvironment;
import io.replog.storage.DataDirectory;
import java.util.Map;
import java.util.function.Supplier;

/**
 * The steps of a node's start and stop that depend on where the process runs. {@link NodeServer}
 * calls the methods in this order.
 */
sealed interface ProcessLifecycle permits StandaloneLifecycle, KubernetesLifecycle {
  ProxyTimeouts proxyTimeouts();

  /** Adds beans and properties to the framework's context. */
  default void configure(ApplicationContextBuilder context, Map<String, Object> properties) {}

  /** Opens the data directory, which an earlier process may still use. */
  DataDirectory open(Supplier<DataDirectory> open);

  /** Returns whether the node with this id may begin a new log. */
  boolean mayBeginLog(String id);

  ClusterEnvironment clusterEnvironment();

  /** The node exists, but neither its thread nor the HTTP server has started. */
  default void onCreated(ApplicationContext context, Node node, boolean knowsMembers) {}

  default void onStarted(ApplicationContext context, Node node, boolean knowsMembers) {}

  /** Lets a secondary that is scaled away leave the configuration. */
  default void leave(Node node) {}

  /**
   * Serves until a successor can. Returns whether the node had to stop for that.
   *
   * @param stopNode stops the node, which releases its data directory
   */
  boolean handOverClients(ApplicationContext context, Node node, Runnable stopNode);

  default void onNodeStopped() {}

  /** The event loops have ended. */
  default void close() {}
}
