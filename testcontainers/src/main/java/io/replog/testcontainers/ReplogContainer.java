package io.replog.testcontainers;

import com.github.dockerjava.api.model.LogConfig;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.wait.strategy.Wait;
import org.testcontainers.utility.DockerImageName;

/**
 * A replog cluster of one master and two secondaries in one container, for tests. The log is empty
 * at the start and ends with the container.
 *
 * <p>{@code PUT /faults} works, so a test can also see how its program handles delays and errors.
 */
public final class ReplogContainer extends GenericContainer<ReplogContainer> {
  private static final int PORT = 8080;
  private static final String HOSTS = "REPLOG_HTTP_HOSTS";

  /** By default, Docker keeps all log output, and a reused container can run for months. */
  private static final LogConfig LOGS =
      new LogConfig(LogConfig.LoggingType.JSON_FILE, Map.of("max-size", "16m", "max-file", "2"));

  /**
   * @param image an image of replog, such as {@code replog:0.14.0}
   */
  public ReplogContainer(DockerImageName image) {
    super(image);
    withExposedPorts(PORT);
    withCreateContainerCmdModifier(command -> command.getHostConfig().withLogConfig(LOGS));
    waitingFor(Wait.forHttp("/health").forPort(PORT).forStatusCode(200));
  }

  /** The nodes reject other hosts, and Docker may run on another machine than the test. */
  @Override
  protected void configure() {
    List<String> hosts = new ArrayList<>(getNetworkAliases());
    hosts.add(getHost());
    if (!getEnvMap().containsKey(HOSTS)) {
      addEnv(HOSTS, String.join(",", hosts));
    }
  }

  /** Returns the URL of the master. The container must be running. */
  public URI url() {
    return URI.create("http://%s:%d".formatted(getHost(), getMappedPort(PORT)));
  }
}
