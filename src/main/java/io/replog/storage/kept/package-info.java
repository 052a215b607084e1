/**
 * Kept files, which have the live entries that compaction has moved out of the log, and the catalog
 * that lists them. Readers begin at {@link io.replog.storage.kept.KeptLog}.
 */
@NullMarked
package io.replog.storage.kept;

import org.jspecify.annotations.NullMarked;
