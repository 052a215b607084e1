/** The commands that work on named streams. */
@NullMarked
package io.replog.cli.stream;

import org.jspecify.annotations.NullMarked;
