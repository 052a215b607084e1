/** Serves the feed: the appends and deletions of many streams, in the order of the log. */
@NullMarked
package io.replog.http.feed;

import org.jspecify.annotations.NullMarked;
