/**
 * The active master's rules for streams: writes, expiry, the hold on retention, and the reserve on
 * the disks. They reach the rest of the master through {@link MasterLog}.
 */
@NullMarked
package io.replog.node.stream;

import org.jspecify.annotations.NullMarked;
