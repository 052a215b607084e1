/** Authentication and authorization of requests: tokens, certificates and roles. */
@NullMarked
package io.replog.http.access;

import org.jspecify.annotations.NullMarked;
