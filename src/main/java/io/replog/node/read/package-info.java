/**
 * The rules of reads on every role: {@link io.replog.node.read.ReadIndex} confirms that a node is
 * current, and {@link io.replog.node.read.Renewals} keeps the streams that are read from expiring.
 * {@link io.replog.node.read.WaitRules} says for what a read of messages waits, and {@link
 * io.replog.node.read.IsolationWatch} when a node lets go of its clients.
 */
@NullMarked
package io.replog.node.read;

import org.jspecify.annotations.NullMarked;
