package io.replog.server;

import static java.util.Objects.requireNonNull;

import io.micronaut.context.ApplicationContext;
import io.micronaut.context.ApplicationContextBuilder;
import io.micronaut.context.RuntimeBeanDefinition;
import io.micronaut.context.env.PropertySource;
import io.micronaut.context.env.yaml.YamlPropertySourceLoader;
import io.micronaut.runtime.Micronaut;
import io.replog.cluster.SelfRegistration;
import io.replog.config.NodeKind;
import io.replog.config.NodeSettings;
import io.replog.http.response.HeapUse;
import io.replog.http.response.MemoryBudget;
import io.replog.http.settings.AllowedHosts;
import io.replog.http.settings.HttpSettings;
import io.replog.http.settings.Timeouts;
import io.replog.node.SecondaryNode;
import io.replog.node.api.KeyMemory;
import io.replog.node.api.Node;
import io.replog.node.local.NodeLoop;
import io.replog.replication.http.ReplicationEndpoint;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Creates the framework's context with the HTTP server, for {@link NodeServer}. */
final class HttpSetup {
  private final NodeSettings settings;
  private final NodeLoop thread;
  private final Supplier<@Nullable Node> created;

  /**
   * @param created returns the node; null until the data directory is open
   */
  HttpSetup(NodeSettings settings, NodeLoop thread, Supplier<@Nullable Node> created) {
    this.settings = settings;
    this.thread = thread;
    this.created = created;
  }

  /** Starts the context. Its beans that need the node must not be created before the node. */
  ApplicationContext start(
      NodeTrust trust, ProcessLifecycle lifecycle, ReplicationEndpoint endpoint, EventLoops loops) {
    ApplicationContextBuilder builder =
        Micronaut.build(new String[0])
            .banner(false)
            .deduceEnvironment(false)
            .enableDefaultPropertySources(false)
            .propertySources(frameworkSettings())
            .beanDefinitions(
                RuntimeBeanDefinition.of(Node.class, () -> requireNonNull(created.get())))
            .singletons(
                new HttpSettings(
                    settings.appends(),
                    settings.faultsEnabled(),
                    settings.diagnostics().tracingEndpoint(),
                    settings.diagnostics().tracingHeaders(),
                    ProcessLimits.check(settings.limits()),
                    allowedHosts(),
                    lifecycle.proxyTimeouts(),
                    settings.streams()),
                Timeouts.DEFAULT,
                settings.detection(),
                new ReadFactory.Loop(thread),
                endpoint);
    registration().ifPresent(builder::singletons);
    trust.singletons().forEach(builder::singletons);
    Map<String, Object> properties = new LinkedHashMap<>();
    properties.put("micronaut.server.host", settings.host());
    properties.put("micronaut.server.port", settings.port());
    properties.putAll(trust.properties());
    properties.putAll(loops.properties());
    lifecycle.configure(builder, properties);
    ApplicationContext context = builder.properties(properties).build();
    loops.registerIn(context);
    return context.start();
  }

  /** Gives a master's recent idempotency keys the heap that its clients do not use. */
  static void shareHeap(ApplicationContext context, Node node) {
    KeyMemory keys = node.recentKeys();
    if (keys != null) {
      HeapUse heap = context.getBean(HeapUse.class);
      MemoryBudget budget = context.getBean(MemoryBudget.class);
      keys.limitTo(() -> heap.recentKeysBytes(budget.usedBytes()));
    }
  }

  /**
   * Reads the framework's settings from the jar. By default Micronaut would also read {@code
   * config/application.yml} in the working directory, where another user of the machine could have
   * put settings that write files.
   */
  private static PropertySource frameworkSettings() {
    try (InputStream in = HttpSetup.class.getResourceAsStream("/application.yml")) {
      return PropertySource.of(
          "application", new YamlPropertySourceLoader().read("application.yml", in));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Restricts the {@code Host} header. On a loopback address this protects against DNS rebinding: a
   * web page from any site could otherwise reach the node through a local browser.
   */
  private AllowedHosts allowedHosts() {
    InetAddress bound = new InetSocketAddress(settings.host(), settings.port()).getAddress();
    return new AllowedHosts(
        !settings.hosts().isEmpty() || (bound != null && bound.isLoopbackAddress()),
        settings.hosts(),
        Stream.concat(Stream.of(settings.host()), settings.commandHosts().stream()).toList(),
        settings.advertise(),
        settings.origins());
  }

  private Optional<SelfRegistration.Target> registration() {
    URI master = settings.master();
    return master == null || settings.kind() != NodeKind.SECONDARY
        ? Optional.empty()
        : Optional.of(
            new SelfRegistration.Target(
                master,
                () -> requireNonNull(created.get()).id(),
                settings.advertise(),
                () ->
                    created.get() instanceof SecondaryNode secondary
                        && secondary.wantsRegistration()));
  }
}
