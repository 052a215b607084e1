package io.replog.client;

/**
 * The response to a readiness check.
 *
 * @param ready whether the node is ready
 * @param json the unparsed response, which contains the reasons
 */
public record Health(boolean ready, String json) {}
