package io.replog.storage.kept;

/** An append or a part in a kept file. It has lost its frame, and with it its time and hash. */
@SuppressWarnings("ArrayRecordComponent") // nobody compares or modifies it
public record KeptEntry(long sequence, byte[] payload) {}
