/**
 * Checks that the JDK omits on outgoing TLS connections. For nodes, commands and the Java client.
 */
@org.jspecify.annotations.NullMarked
package io.replog.tls;
