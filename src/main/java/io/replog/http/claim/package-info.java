/** Serves the routes of workers: claims, leases and the views of pools. */
@NullMarked
package io.replog.http.claim;

import org.jspecify.annotations.NullMarked;
