/** Finds damage in this node's log, and repairs it with the entries of other nodes. */
@NullMarked
package io.replog.repair;

import org.jspecify.annotations.NullMarked;
