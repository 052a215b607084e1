package io.replog.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.core.StreamWriteFeature;

/** Every configuration of Jackson's parsers and generators in this program. */
public final class JsonFactories {
  /** For files and the program's own text. Only its parsers reject bytes that are not UTF-8. */
  public static final JsonFactory LOCAL = new JsonFactory();

  /**
   * For text from the network. Otherwise the factory would keep the member names of all requests
   * and responses, also of rejected ones.
   */
  public static final JsonFactory REMOTE =
      JsonFactory.builder().disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES).build();

  /** For the values of streams, in which a node limits only the total length. */
  public static final JsonFactory STREAM_VALUES =
      REMOTE
          .rebuild()
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNestingDepth(Integer.MAX_VALUE)
                  .maxNumberLength(Integer.MAX_VALUE)
                  .maxNameLength(Integer.MAX_VALUE)
                  .build())
          .build();

  private JsonFactories() {}

  /** For the HTTP server. Its generators neither close nor flush their target. */
  public static JsonFactory forServer(int maxStringLength) {
    return REMOTE
        .rebuild()
        .disable(StreamWriteFeature.AUTO_CLOSE_TARGET)
        .disable(StreamWriteFeature.FLUSH_PASSED_TO_STREAM)
        .streamReadConstraints(
            StreamReadConstraints.builder().maxStringLength(maxStringLength).build())
        .build();
  }

  /** For evidence. Its parsers reject duplicate members. */
  public static JsonFactory forEvidence(int maxDepth, int maxStringLength) {
    return REMOTE
        .rebuild()
        .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
        .streamReadConstraints(
            StreamReadConstraints.builder()
                .maxNestingDepth(maxDepth)
                .maxStringLength(maxStringLength)
                .build())
        .build();
  }
}
