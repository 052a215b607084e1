/**
 * Access to the files of a data directory, the lock on the directory, disk errors, and durable
 * changes of all other files.
 */
@NullMarked
package io.replog.storage.disk;

import org.jspecify.annotations.NullMarked;
