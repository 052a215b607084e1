/**
 * Storage of one node on disk. {@link io.replog.storage.DataDirectory} is the entry point. {@code
 * docs/internals/storage-format.md} describes the file formats.
 *
 * <p>Threads: only the node thread appends, truncates and saves state; its log writes go to the
 * page cache. One sync thread fsyncs the appended entries ({@link
 * io.replog.storage.log.GroupCommit}). Any thread may read. Readers never wait for the node thread,
 * and the node thread never waits for readers.
 *
 * <p>A thread that writes or fsyncs must never be interrupted: the JDK would close the file.
 * Threads that only read may be interrupted.
 */
@NullMarked
package io.replog.storage;

import org.jspecify.annotations.NullMarked;
