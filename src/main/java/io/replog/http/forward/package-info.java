/**
 * Gets a request of any method and path to the active master: forwards it, and holds it while no
 * master leads.
 */
@NullMarked
package io.replog.http.forward;

import org.jspecify.annotations.NullMarked;
