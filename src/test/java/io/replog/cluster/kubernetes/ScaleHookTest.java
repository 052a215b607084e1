package io.replog.cluster.kubernetes;

import static com.google.gson.JsonParser.parseString;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ScaleHookTest {
  @Test
  void takesOnlyTheReplicasFromTheirManagers() {
    String before =
        """
        [{manager: helm, fieldsV1: {'f:spec': {'f:replicas': {}, 'f:template': {}}}},
         {manager: kubectl, subresource: scale, fieldsV1: {'f:spec': {'f:replicas': {}}}},
         {manager: controller, fieldsV1: {'f:status': {'f:replicas': {}}}}]
        """;
    String after =
        """
        [{manager: helm, fieldsV1: {'f:spec': {'f:template': {}}}},
         {manager: controller, fieldsV1: {'f:status': {'f:replicas': {}}}}]
        """;

    assertThat(ScaleHook.withoutReplicas(parseString(before).getAsJsonArray()).toString())
        .isEqualTo(parseString(after).toString());
  }
}
