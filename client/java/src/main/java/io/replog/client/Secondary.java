package io.replog.client;

import org.jspecify.annotations.Nullable;

/** A secondary that the node knows. A value is null if the node did not send it. */
public record Secondary(
    String id, @Nullable String url, @Nullable Boolean voting, @Nullable String status) {
  static Secondary of(Json secondary) {
    String id = secondary.text("id");
    return new Secondary(
        id == null ? "?" : id,
        secondary.url("url"),
        secondary.bool("voting"),
        secondary.text("status"));
  }
}
