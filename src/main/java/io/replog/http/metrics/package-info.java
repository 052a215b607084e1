/** Counts, times and logs the responses that clients get. */
@NullMarked
package io.replog.http.metrics;

import org.jspecify.annotations.NullMarked;
