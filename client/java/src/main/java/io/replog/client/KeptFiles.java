package io.replog.client;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a node tells about its compacted log, for {@code replog export}.
 *
 * @param catalog the name of the catalog, for {@link ReplogClient#keptFile}
 * @param lost the names of the files that an operator has given up
 * @param wholeFrom the log has no hole from this sequence on
 * @param committedSequence the log from the catalog's boundary to this entry has the state of every
 *     stream
 */
public record KeptFiles(String catalog, List<String> lost, long wholeFrom, long committedSequence) {
  static @Nullable KeptFiles of(Json json) {
    String catalog = json.text("catalog");
    Long wholeFrom = json.number("wholeFrom");
    Long committed = json.number("committedSequence");
    return catalog == null
            || !catalog.matches("[0-9a-f]{64}")
            || wholeFrom == null
            || committed == null
        ? null
        : new KeptFiles(catalog, json.texts("lost"), wholeFrom, committed);
  }
}
