/** Checks TLS handshakes where the JDK does not, for nodes, commands and the Java client. */
@org.jspecify.annotations.NullMarked
package io.replog.tls;
