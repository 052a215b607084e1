/** Serves followers: live streams of server-sent events, which share the newest entries. */
@NullMarked
package io.replog.http.follow;

import org.jspecify.annotations.NullMarked;
