package io.replog.archive;

import io.replog.config.SettingType;
import java.net.URI;
import java.util.Map;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.regions.Region;

/** Connects to S3 servers on loopback, whatever the environment of this machine says. */
public final class S3Stores {
  private S3Stores() {}

  /**
   * Connects as the user {@code test}.
   *
   * @param variables stand in for the environment of the HTTP client
   */
  public static ObjectStore connect(
      String endpoint, String place, String secret, Map<String, String> variables) {
    return new S3Store(
        SettingType.archiveUrl().require("URL", "s3://" + place),
        client ->
            client
                .httpClientBuilder(new JdkHttpService(variables))
                .endpointOverride(URI.create(endpoint))
                .forcePathStyle(true)
                .region(Region.US_EAST_1)
                .credentialsProvider(
                    StaticCredentialsProvider.create(AwsBasicCredentials.create("test", secret))));
  }
}
