/**
 * Shares the streams under a prefix among the workers of a reader. Begin with {@link
 * io.replog.node.claim.Claims}.
 */
@NullMarked
package io.replog.node.claim;

import org.jspecify.annotations.NullMarked;
