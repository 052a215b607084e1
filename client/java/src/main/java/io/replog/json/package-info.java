/** Reads and writes JSON without the framework, for the node, the commands and the client. */
@NullMarked
package io.replog.json;

import org.jspecify.annotations.NullMarked;
