/** How every node follows the catalog: it fetches, serves and deletes kept files. */
@NullMarked
package io.replog.node.kept;

import org.jspecify.annotations.NullMarked;
