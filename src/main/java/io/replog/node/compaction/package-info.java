/**
 * How the active master compacts the log: it plans each step, builds its file, and hands it over.
 */
@NullMarked
package io.replog.node.compaction;

import org.jspecify.annotations.NullMarked;
