/** Handles the requests that write to the log: parsing, responses, metrics and traces. */
@NullMarked
package io.replog.http.append;

import org.jspecify.annotations.NullMarked;
