/** Copies the committed log to an object store, reads it from there, and restores it. */
@NullMarked
package io.replog.archive;

import org.jspecify.annotations.NullMarked;
