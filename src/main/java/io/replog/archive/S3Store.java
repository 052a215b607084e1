package io.replog.archive;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.AwsProfileRegionProvider;
import software.amazon.awssdk.regions.providers.AwsRegionProviderChain;
import software.amazon.awssdk.regions.providers.SystemSettingsRegionProvider;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.model.CommonPrefix;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.S3Object;
import software.amazon.awssdk.utils.Md5Utils;

/** An {@link ObjectStore} below a prefix of an S3 bucket. */
final class S3Store implements ObjectStore {
  private static final int PRECONDITION_FAILED = 412;
  private static final int RANGE_NOT_SATISFIABLE = 416;

  private final String bucket;
  private final String prefix;
  private final Consumer<S3ClientBuilder> settings;
  private @Nullable S3Client client;

  S3Store(URI url, Consumer<S3ClientBuilder> settings) {
    this.bucket = url.getAuthority();
    this.prefix = (url.getPath() + "/").replaceAll("/+", "/").substring(1);
    this.settings = settings;
  }

  /** Returns a store with the endpoint, region and credentials of the AWS conventions. */
  static ObjectStore of(URI url) {
    Map<String, String> variables = System.getenv();
    return new S3Store(
        url,
        builder ->
            builder
                .forcePathStyle(
                    variables.containsKey("AWS_ENDPOINT_URL")
                        || variables.containsKey("AWS_ENDPOINT_URL_S3"))
                // the default chain would wait for the instance metadata service outside of AWS
                .region(
                    new AwsRegionProviderChain(
                            new SystemSettingsRegionProvider(),
                            () ->
                                variables.containsKey("AWS_DEFAULT_REGION")
                                    ? Region.of(variables.get("AWS_DEFAULT_REGION"))
                                    : null,
                            new AwsProfileRegionProvider(),
                            () -> Region.US_EAST_1)
                        .getRegion()));
  }

  @Override
  public boolean create(String key, ByteBuffer... content) {
    long length = Stream.of(content).mapToLong(ByteBuffer::remaining).sum();
    try {
      String md5 = Md5Utils.md5AsBase64(stream(content));
      client()
          .putObject(
              put -> put.bucket(bucket).key(prefix + key).ifNoneMatch("*").contentMD5(md5),
              RequestBody.fromContentProvider(
                  () -> stream(content), length, "application/octet-stream"));
      return true;
    } catch (IOException | RuntimeException e) {
      if (hasStatus(e, PRECONDITION_FAILED)) {
        return false;
      }
      throw failure("write", key, e);
    }
  }

  @Override
  public byte @Nullable [] read(String key, int position, int length) {
    String range = "bytes=" + position + "-" + ((long) position + length - 1);
    try (InputStream in =
        client().getObject(get -> get.bucket(bucket).key(prefix + key).range(range))) {
      byte[] bytes = new byte[length];
      int read = in.readNBytes(bytes, 0, length);
      return read == length ? bytes : Arrays.copyOf(bytes, read);
    } catch (NoSuchKeyException e) {
      return null;
    } catch (IOException | RuntimeException e) {
      if (hasStatus(e, RANGE_NOT_SATISFIABLE)) {
        return new byte[0];
      }
      throw failure("read", key, e);
    }
  }

  @Override
  public List<String> list(String directory, String after, int limit) {
    String path = prefix + directory;
    try {
      return client()
          .listObjectsV2Paginator(
              list ->
                  list.bucket(bucket)
                      .prefix(path)
                      .delimiter("/")
                      .startAfter(after.isEmpty() ? null : path + after)
                      .maxKeys(Math.min(limit, 1000)))
          .stream()
          .flatMap(
              page ->
                  Stream.concat(
                          page.contents().stream().map(S3Object::key),
                          page.commonPrefixes().stream().map(CommonPrefix::prefix))
                      .sorted())
          .map(key -> key.substring(path.length()))
          .filter(name -> name.compareTo(after) > 0)
          .limit(limit)
          .toList();
    } catch (RuntimeException e) {
      throw failure("list", directory, e);
    }
  }

  @Override
  public void delete(String key) {
    try {
      client().deleteObject(delete -> delete.bucket(bucket).key(prefix + key));
    } catch (RuntimeException e) {
      throw failure("delete", key, e);
    }
  }

  /** Creates the client at its first use, since that takes a second. */
  private synchronized S3Client client() {
    if (client == null) {
      // many compatible stores know neither the SDK's newer checksums nor its chunked encoding
      client =
          S3Client.builder()
              .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
              .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
              .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false))
              .applyMutation(settings)
              .build();
    }
    return client;
  }

  private static InputStream stream(ByteBuffer[] content) {
    return Stream.of(content)
        .<InputStream>map(
            part ->
                new ByteArrayInputStream(
                    part.array(), part.arrayOffset() + part.position(), part.remaining()))
        .reduce(InputStream.nullInputStream(), SequenceInputStream::new);
  }

  private static boolean hasStatus(Exception failure, int status) {
    return failure instanceof AwsServiceException answer && answer.statusCode() == status;
  }

  private ArchiveException failure(String verb, String key, Exception cause) {
    String why =
        switch (cause) {
          case AwsServiceException answer when answer.awsErrorDetails().errorCode() != null ->
              "%d %s: %s"
                  .formatted(
                      answer.statusCode(),
                      answer.awsErrorDetails().errorCode(),
                      answer.awsErrorDetails().errorMessage());
          case AwsServiceException answer -> "HTTP status " + answer.statusCode();
          case SdkClientException local -> local.rawMessage();
          default -> cause.toString();
        };
    return new ArchiveException(
        "cannot %s s3://%s/%s%s: %s".formatted(verb, bucket, prefix, key, why), cause);
  }
}
