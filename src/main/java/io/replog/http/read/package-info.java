/** Reads the log for responses, from the disk and the archive, and writes its entries as JSON. */
@NullMarked
package io.replog.http.read;

import org.jspecify.annotations.NullMarked;
