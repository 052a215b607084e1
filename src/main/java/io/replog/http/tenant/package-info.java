/** Shares the connections, event loops and reader threads of a node fairly among its clients. */
@NullMarked
package io.replog.http.tenant;

import org.jspecify.annotations.NullMarked;
