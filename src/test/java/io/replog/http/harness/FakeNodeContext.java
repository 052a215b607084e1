package io.replog.http.harness;

import io.micronaut.context.ApplicationContext;
import io.micronaut.context.ApplicationContextBuilder;
import io.micronaut.context.DefaultApplicationContextBuilder;
import io.replog.config.HttpLimits;
import io.replog.config.NodeSettings;
import io.replog.config.Settings;
import io.replog.config.TracingHeaders;
import io.replog.http.settings.AllowedHosts;
import io.replog.http.settings.HttpSettings;
import io.replog.http.settings.ProxyTimeouts;
import io.replog.http.settings.Timeouts;
import io.replog.replication.http.HttpPeerTransport;
import io.replog.replication.http.OldPeers;
import io.replog.replication.http.PeerHttp;
import io.replog.replication.http.ReplicationEndpoint;
import io.replog.server.ReadFactory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Gives the HTTP server a {@link FakeNode} in a temporary directory, and the other beans that a
 * real node would bring. {@link Api} and {@code @MicronautTest} start it.
 */
public final class FakeNodeContext extends DefaultApplicationContextBuilder {
  private final List<Object> beans = new ArrayList<>();

  /** To a server, a client that has left looks half-closed. Many tests wait until it gives up. */
  private Timeouts timeouts =
      new Timeouts(Api.BRIEF, Timeouts.DEFAULT.afterTakeover(), Timeouts.DEFAULT.confirmation());

  public FakeNodeContext() {
    this(true, null, HttpLimits.DEFAULT, Api.LOOPBACK, Api.PATIENT, new PeerHttp(null));
  }

  FakeNodeContext(
      boolean faults,
      URI tracing,
      HttpLimits limits,
      AllowedHosts hosts,
      ProxyTimeouts proxy,
      PeerHttp peers) {
    Path directory;
    try {
      directory = Files.createTempDirectory("replog-api-");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    properties(Map.of("micronaut.server.port", -1, "micronaut.server.host", "127.0.0.1"));
    banner(false);
    FakeNode node = new FakeNode(directory);
    singletons(
        directory,
        node,
        new ReadFactory.Loop(node.loop),
        Settings.defaults(NodeSettings.Detection.class),
        new HttpSettings(
            Settings.defaults(NodeSettings.Appends.class),
            faults,
            tracing,
            TracingHeaders.NONE,
            limits,
            hosts,
            proxy,
            Settings.defaults(NodeSettings.Streams.class)),
        new ReplicationEndpoint(
            HttpPeerTransport.DEFAULT_QUEUE_LIMIT_BYTES, new OldPeers(System::nanoTime)),
        peers);
  }

  FakeNodeContext timeouts(Timeouts chosen) {
    timeouts = chosen;
    return this;
  }

  @Override
  public ApplicationContextBuilder singletons(Object... more) {
    beans.addAll(Arrays.asList(more));
    return this;
  }

  /** Hands the beans over, because static fields of Micronaut keep every builder for good. */
  @Override
  public ApplicationContext build() {
    ApplicationContext context = super.build();
    beans.stream().filter(Objects::nonNull).forEach(context::registerSingleton);
    beans.clear();
    context.registerSingleton(timeouts);
    return context;
  }
}
