package io.replog.node.health;

import io.replog.storage.log.FsyncTimes.Reading;
import org.jspecify.annotations.Nullable;

/**
 * What a node has measured on its own disk.
 *
 * @param failure why the disk has failed, or null
 * @param lackOfRoom why the disk takes no ordinary entries, or null
 * @param isLow whether the disk is low on space
 */
public record Symptoms(
    @Nullable String failure, @Nullable String lackOfRoom, boolean isLow, Reading fsyncs) {}
