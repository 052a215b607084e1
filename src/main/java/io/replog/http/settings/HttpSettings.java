package io.replog.http.settings;

import io.replog.config.HttpLimits;
import io.replog.config.NodeSettings;
import io.replog.config.TracingHeaders;
import java.net.URI;
import org.jspecify.annotations.Nullable;

/**
 * Settings of the HTTP server. {@code HttpSetup} creates them from the settings of the node.
 *
 * @param faultsEnabled whether the fault injection API {@code /faults} is enabled
 * @param tracing URL of the OpenTelemetry collector, null without tracing
 * @param limits limits for clients
 * @param hosts host names that clients may use
 * @param proxy timeouts of requests that this node forwards to other nodes
 */
public record HttpSettings(
    NodeSettings.Appends appends,
    boolean faultsEnabled,
    @Nullable URI tracing,
    TracingHeaders tracingHeaders,
    HttpLimits limits,
    AllowedHosts hosts,
    ProxyTimeouts proxy,
    NodeSettings.Streams streams) {}
