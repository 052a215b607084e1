/** The commands that work on an archive without a node. */
@NullMarked
package io.replog.cli.archive;

import org.jspecify.annotations.NullMarked;
