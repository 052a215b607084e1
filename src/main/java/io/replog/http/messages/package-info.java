/** The routes that read the log: lists, long polls, live streams, entries, hashes and frames. */
@NullMarked
package io.replog.http.messages;

import org.jspecify.annotations.NullMarked;
