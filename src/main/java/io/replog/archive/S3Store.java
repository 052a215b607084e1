package io.replog.archive;

import static java.util.stream.Collectors.toMap;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SequencedMap;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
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
import software.amazon.awssdk.services.s3.model.NoSuchBucketException;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.utils.Md5Utils;

/** An {@link ObjectStore} below a prefix of an S3 bucket. */
final class S3Store implements ObjectStore {
  private static final Logger LOG = LoggerFactory.getLogger(S3Store.class);
  private static final int NOT_FOUND = 404;
  private static final int PRECONDITION_FAILED = 412;
  private static final int RANGE_NOT_SATISFIABLE = 416;
  private static final int NOT_IMPLEMENTED = 501;
  private static final Pattern OPTIONS = Pattern.compile("\\?[^/]*=");

  /** What the store does with {@code If-None-Match}. Unless it honours it, a write reads first. */
  private enum Condition {
    UNKNOWN,
    HONOURED,
    UNSUPPORTED
  }

  private enum Put {
    STORED,
    EXISTS,
    NOT_IMPLEMENTED
  }

  private final String bucket;
  private final String prefix;
  private final Consumer<S3ClientBuilder> settings;
  private @Nullable S3Client client;
  private volatile Condition condition = Condition.UNKNOWN;
  private volatile boolean isPrefixAccepted;
  private volatile boolean hasReadVersion;
  private volatile boolean hasDeleted;
  private volatile boolean hasLeftDeleteMarker;

  S3Store(URI url, Consumer<S3ClientBuilder> settings) {
    this.bucket = url.getAuthority();
    this.prefix = (url.getPath() + "/").replaceAll("/+", "/").substring(1);
    this.settings = settings;
    this.isPrefixAccepted = !OPTIONS.matcher(prefix).find();
  }

  /** Returns a store with the endpoint, region and credentials of the AWS conventions. */
  static ObjectStore of(URI url) {
    Map<String, String> variables = System.getenv();
    return new S3Store(
        url,
        builder ->
            builder
                .forcePathStyle(isPathStyle(variables))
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

  /** Returns whether requests have the bucket in the path, and not in the host name. */
  static boolean isPathStyle(Map<String, String> variables) {
    String style = variables.getOrDefault("AWS_S3_ADDRESSING_STYLE", "");
    return switch (style.strip().toLowerCase(Locale.ROOT)) {
      case "path" -> true;
      case "virtual" -> false;
      case "", "auto" ->
          variables.containsKey("AWS_ENDPOINT_URL") || variables.containsKey("AWS_ENDPOINT_URL_S3");
      default ->
          throw new ArchiveException(
              "AWS_S3_ADDRESSING_STYLE must be path, virtual or auto, not " + style);
    };
  }

  @Override
  public boolean create(String key, ByteBuffer... content) {
    refuseOptions();
    Condition known = condition;
    if (known != Condition.HONOURED && read(key, 0, 1) != null) {
      return false;
    }
    Put put = put(key, content, known != Condition.UNSUPPORTED);
    if (put == Put.NOT_IMPLEMENTED) {
      put = put(key, content, false);
      learn(Condition.UNSUPPORTED);
    } else if (put == Put.STORED && known == Condition.UNKNOWN) {
      // only a second write shows whether the store ignores the header
      learn(put(key, content, true) == Put.EXISTS ? Condition.HONOURED : Condition.UNSUPPORTED);
    }
    return put == Put.STORED;
  }

  @Override
  public byte @Nullable [] read(String key, int position, int length) {
    String range = "bytes=" + position + "-" + ((long) position + length - 1);
    try (var in = client().getObject(get -> get.bucket(bucket).key(prefix + key).range(range))) {
      String version = in.response().versionId();
      if (version != null && !version.equals("null")) {
        hasReadVersion = true;
      }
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
    return List.copyOf(listWithMd5(directory, after, limit).keySet());
  }

  @Override
  public SequencedMap<String, String> listWithMd5(String directory, String after, int limit) {
    refuseOptions();
    return listEtags(directory, after, limit);
  }

  @Override
  public void delete(String key) {
    try {
      var answer = client().deleteObject(delete -> delete.bucket(bucket).key(prefix + key));
      if (Boolean.TRUE.equals(answer.deleteMarker())) {
        hasLeftDeleteMarker = true;
      }
      hasDeleted = true;
    } catch (RuntimeException e) {
      // unlike S3, Google's storage answers 404 for a missing key
      if (!hasStatus(e, NOT_FOUND) || e instanceof NoSuchBucketException) {
        throw failure("delete", key, e);
      }
    }
  }

  /** A deletion decides, because a store may name versions without keeping them. */
  @Override
  public boolean keepsVersions() {
    return hasDeleted ? hasLeftDeleteMarker : hasReadVersion;
  }

  private SequencedMap<String, String> listEtags(String directory, String after, int limit) {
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
                          page.contents().stream()
                              .map(object -> Map.entry(object.key(), plain(object.eTag()))),
                          page.commonPrefixes().stream()
                              .map(below -> Map.entry(below.prefix(), "")))
                      .sorted(Map.Entry.comparingByKey()))
          .filter(entry -> entry.getKey().compareTo(path + after) > 0)
          .limit(limit)
          .collect(
              toMap(
                  entry -> entry.getKey().substring(path.length()),
                  Map.Entry::getValue,
                  (_, later) -> later,
                  LinkedHashMap::new));
    } catch (RuntimeException e) {
      throw failure("list", directory, e);
    }
  }

  private static String plain(@Nullable String etag) {
    return etag == null ? "" : etag.replace("\"", "").toLowerCase(Locale.ROOT);
  }

  /** Other tools take options in the URL. An archive that has them in its prefix still opens. */
  private void refuseOptions() {
    if (!isPrefixAccepted && listEtags("", "", 1).isEmpty()) {
      throw new ArchiveException(
          "the archive's URL takes no options: remove the part from \"?\", and set AWS_REGION,"
              + " AWS_ENDPOINT_URL or AWS_S3_ADDRESSING_STYLE instead");
    }
    isPrefixAccepted = true;
  }

  private Put put(String key, ByteBuffer[] content, boolean isConditional) {
    long length = Stream.of(content).mapToLong(ByteBuffer::remaining).sum();
    try {
      String md5 = Md5Utils.md5AsBase64(stream(content));
      client()
          .putObject(
              put ->
                  put.bucket(bucket)
                      .key(prefix + key)
                      .ifNoneMatch(isConditional ? "*" : null)
                      .contentMD5(md5),
              RequestBody.fromContentProvider(
                  () -> stream(content), length, "application/octet-stream"));
      return Put.STORED;
    } catch (IOException | RuntimeException e) {
      if (isConditional && hasStatus(e, PRECONDITION_FAILED)) {
        return Put.EXISTS;
      }
      if (isConditional && isNotImplemented(e)) {
        return Put.NOT_IMPLEMENTED;
      }
      throw failure("write", key, e);
    }
  }

  private void learn(Condition found) {
    condition = found;
    if (found == Condition.UNSUPPORTED) {
      LOG.warn(
          "the archive's store ignores or refuses If-None-Match, so it lets objects be overwritten;"
              + " this node reads before each write");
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

  private static boolean isNotImplemented(Exception failure) {
    return hasStatus(failure, NOT_IMPLEMENTED)
        || (failure instanceof AwsServiceException answer
            && "NotImplemented".equals(answer.awsErrorDetails().errorCode()));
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
          case ArchiveException setting -> setting.getMessage();
          default -> cause.toString();
        };
    String message = "cannot %s s3://%s/%s%s: %s".formatted(verb, bucket, prefix, key, why);
    return mayPass(cause)
        ? new ArchiveException.Unavailable(message, cause)
        : new ArchiveException(message, cause);
  }

  private static boolean mayPass(@Nullable Throwable failure) {
    return switch (failure) {
      case null -> false;
      case AwsServiceException answer ->
          answer.isThrottlingException()
              || (answer.statusCode() >= 500 && !isNotImplemented(answer));
      case IOException _ -> true;
      default -> mayPass(failure.getCause());
    };
  }
}
