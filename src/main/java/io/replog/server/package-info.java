/** Runs a node as a process: connects its parts, and starts and stops them in order. */
@NullMarked
package io.replog.server;

import org.jspecify.annotations.NullMarked;
