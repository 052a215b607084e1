/**
 * The rules of reads on every role: {@link io.replog.node.read.ReadIndex} confirms that a node is
 * current, and {@link io.replog.node.read.Renewals} keeps the streams that are read from expiring.
 */
@NullMarked
package io.replog.node.read;

import org.jspecify.annotations.NullMarked;
