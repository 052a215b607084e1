/**
 * How a master recognizes a repeated append: the deduplication window, the summaries from which a
 * standby loads it, and the keys of the last minutes.
 */
@NullMarked
package io.replog.node.deduplication;

import org.jspecify.annotations.NullMarked;
