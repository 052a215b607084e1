/**
 * Named streams as pure functions and values: the format of their entries, the links between their
 * appends, the table that every node derives from the committed log, and the master's rules.
 */
@NullMarked
package io.replog.core.stream;

import org.jspecify.annotations.NullMarked;
