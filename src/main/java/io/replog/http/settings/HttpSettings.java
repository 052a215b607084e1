package io.replog.http.settings;

import io.replog.config.HttpLimits;
import java.net.URI;
import org.jspecify.annotations.Nullable;

/**
 * Settings of the HTTP server. {@code NodeServer} creates them from the settings of the node.
 *
 * @param appendDefaults defaults for append requests
 * @param maxWaitingAppends most appends that wait for copies, at least 1
 * @param maxTokenBytesPerSecond most bytes that a token appends in a second beside other tokens
 * @param faultsEnabled whether the fault injection API {@code /faults} is enabled
 * @param tracing URL of the OpenTelemetry collector, null without tracing
 * @param limits limits for clients
 * @param hosts host names that clients may use
 * @param proxy timeouts of requests that this node forwards to other nodes
 */
public record HttpSettings(
    AppendDefaults appendDefaults,
    int maxWaitingAppends,
    long maxTokenBytesPerSecond,
    boolean faultsEnabled,
    @Nullable URI tracing,
    HttpLimits limits,
    AllowedHosts hosts,
    ProxyTimeouts proxy) {}
