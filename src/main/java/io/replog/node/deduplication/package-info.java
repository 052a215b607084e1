/**
 * How a master recognizes a repeated append: the deduplication window, and the summaries from which
 * a standby loads it.
 */
@NullMarked
package io.replog.node.deduplication;

import org.jspecify.annotations.NullMarked;
