/** Turns the bytes of users' files and bodies into text, for the node and the commands. */
@NullMarked
package io.replog.text;

import org.jspecify.annotations.NullMarked;
