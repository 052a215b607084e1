package io.replog.json;

import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.StreamWriteFeature;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.json.JsonWriteFeature;
import tools.jackson.core.util.JsonRecyclerPools;

/** Every configuration of Jackson's parsers and generators in this program. */
public final class JsonFactories {
  private static final StreamReadConstraints LIMITS =
      StreamReadConstraints.builder().maxNestingDepth(1000).maxStringLength(20_000_000).build();

  /** For files and the program's own text. It writes a surrogate as an escape. */
  public static final JsonFactory LOCAL =
      JsonFactory.builder()
          .disable(JsonWriteFeature.COMBINE_UNICODE_SURROGATES_IN_UTF8)
          .recyclerPool(JsonRecyclerPools.threadLocalPool())
          .streamReadConstraints(LIMITS)
          .build();

  /**
   * For text from the network. Otherwise the factory would keep the member names of all requests
   * and responses, also of rejected ones.
   */
  public static final JsonFactory REMOTE =
      LOCAL.rebuild().disable(JsonFactory.Feature.CANONICALIZE_PROPERTY_NAMES).build();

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
        .streamReadConstraints(LIMITS.rebuild().maxStringLength(maxStringLength).build())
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
