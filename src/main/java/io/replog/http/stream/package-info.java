/** Serves reads of named streams: metadata, pages, long polls and event streams. */
@NullMarked
package io.replog.http.stream;

import org.jspecify.annotations.NullMarked;
