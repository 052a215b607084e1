/** The table of routes, and the responses to requests that have no route. */
@NullMarked
package io.replog.http.route;

import org.jspecify.annotations.NullMarked;
