<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <groupId>io.replog</groupId>
  <artifactId>replog</artifactId>
  <version>0.14.0</version>
  <packaging>jar</packaging>
  <name>replog</name>
  <description>A replicated log: one master, its secondaries, every message in one order.</description>
  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0.txt</url>
    </license>
  </licenses>

  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <project.reporting.outputEncoding>UTF-8</project.reporting.outputEncoding>
    <project.build.outputTimestamp>2026-01-01T00:00:00Z</project.build.outputTimestamp>

    <micronaut.version>5.3.4</micronaut.version>
    <micronaut.bom.version>5.3.3</micronaut.bom.version>
    <micronaut.serde.version>3.2.7</micronaut.serde.version>
    <micronaut.reactor.version>4.3.0</micronaut.reactor.version>
    <micronaut.test.version>5.2.0</micronaut.test.version>
    <micronaut.micrometer.version>6.1.2</micronaut.micrometer.version>
    <!-- This module is compiled for Micronaut 4, and runs on 5. Its later releases do not resolve. -->
    <micronaut.kubernetes.version>7.0.0</micronaut.kubernetes.version>
    <junit.version>6.1.3</junit.version>
    <picocli.version>4.7.7</picocli.version>
    <jspecify.version>1.0.1</jspecify.version>
    <httpcore.version>5.5.1</httpcore.version>
    <tls-channel.version>0.10.1</tls-channel.version>
    <assertj.version>3.27.7</assertj.version>
    <awaitility.version>4.4.1</awaitility.version>
    <archunit.version>1.5.1</archunit.version>
    <prometheus.version>1.10.0</prometheus.version>
    <opentelemetry.version>1.69.1</opentelemetry.version>
    <netty.version>4.2.22.Final</netty.version>
    <jackson.version>3.3.1</jackson.version>
    <jackson2.version>2.23.1</jackson2.version>
    <micrometer.version>1.18.1</micrometer.version>
    <reactor.version>3.9.1</reactor.version>
    <logback.version>1.6.10</logback.version>
    <slf4j.version>2.0.20</slf4j.version>
    <bouncycastle.version>1.87</bouncycastle.version>
    <commons-lang3.version>3.22.0</commons-lang3.version>
    <commons-io.version>2.22.0</commons-io.version>
    <hdrhistogram.version>2.2.2</hdrhistogram.version>
    <aws.version>2.61.10</aws.version>
    <jose4j.version>0.9.7</jose4j.version>
    <snakeyaml.version>2.7</snakeyaml.version>
    <jline.version>4.7.1</jline.version>
    <chart.js.version>4.6.4</chart.js.version>
    <swagger-ui.version>5.36.0</swagger-ui.version>
    <playwright.version>1.66.1</playwright.version>
    <axe.version>4.11.3</axe.version>
    <swagger-parser.version>2.1.49</swagger-parser.version>
    <errorprone.version>2.54.0</errorprone.version>
    <nullaway.version>0.14.4</nullaway.version>
    <helm-java.version>0.0.21</helm-java.version>
    <google-java-format.version>1.37.0</google-java-format.version>
    <surefire.version>3.7.0</surefire.version>
    <enforcer.version>3.8.0</enforcer.version>

    <!-- For Surefire and Failsafe. The output of passed tests is in target/*-reports/*-output.txt.
         Nodes set the TLS property themselves. The JDK reads it once, at the first handshake of a JVM. -->
    <test.jvm>-XX:+UseSerialGC --enable-native-access=ALL-UNNAMED -Xmx768m -Djdk.tls.rejectClientInitiatedRenegotiation=true</test.jvm>
    <argLine>${test.jit} ${test.jvm}</argLine>
    <!-- Short tests end sooner without the optimizing compiler of the JVM -->
    <test.jit>-XX:TieredStopAtLevel=1</test.jit>
    <forkCount>2</forkCount>
    <!-- fail the build if a test hangs -->
    <unit.seconds>1800</unit.seconds>
    <trimStackTrace>false</trimStackTrace>
    <maven.test.redirectTestOutputToFile>true</maven.test.redirectTestOutputToFile>
    <!-- JUnit tag expressions: what Surefire and Failsafe run. The profile `slow` selects all tests. -->
    <unit.tags>!slow</unit.tags>
    <it.tags>quick &amp; !slow</it.tags>
    <!-- when Failsafe looks for tests with the tags `detection` and `load`, none of which is quick -->
    <slow.phase>none</slow.phase>

    <!-- `mvn -Plint validate` checks the format of the sources and the libraries; `mvn -Pformat validate` formats -->
    <format.phase>none</format.phase>
    <format.action>check</format.action>

    <errorprone.args>-XepDisableWarningsInGeneratedCode -XepOpt:NullAway:AnnotatedPackages=io.replog -XepOpt:NullAway:JSpecifyMode=true</errorprone.args>
  </properties>

  <!-- The order matters: the first version wins. -->
  <dependencyManagement>
    <dependencies>
      <!-- Overrides versions of the BOMs below that have known vulnerabilities: see the profile `lint` -->
      <dependency>
        <groupId>io.netty</groupId>
        <artifactId>netty-bom</artifactId>
        <version>${netty.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.bouncycastle</groupId>
        <artifactId>bc-jdk18on-bom</artifactId>
        <version>${bouncycastle.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <!-- Only the Kubernetes client and the tests' OpenAPI parser use Jackson 2. The scope keeps it from replog's sources. -->
      <dependency>
        <groupId>com.fasterxml.jackson.core</groupId>
        <artifactId>jackson-core</artifactId>
        <version>${jackson2.version}</version>
        <scope>runtime</scope>
      </dependency>
      <dependency>
        <groupId>com.fasterxml.jackson</groupId>
        <artifactId>jackson-bom</artifactId>
        <version>${jackson2.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>tools.jackson</groupId>
        <artifactId>jackson-bom</artifactId>
        <version>${jackson.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.junit</groupId>
        <artifactId>junit-bom</artifactId>
        <version>${junit.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>io.micrometer</groupId>
        <artifactId>micrometer-bom</artifactId>
        <version>${micrometer.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>io.projectreactor</groupId>
        <artifactId>reactor-core</artifactId>
        <version>${reactor.version}</version>
      </dependency>
      <dependency>
        <groupId>ch.qos.logback</groupId>
        <artifactId>logback-classic</artifactId>
        <version>${logback.version}</version>
      </dependency>
      <dependency>
        <groupId>ch.qos.logback</groupId>
        <artifactId>logback-core</artifactId>
        <version>${logback.version}</version>
      </dependency>
      <!-- Logback requires this version -->
      <dependency>
        <groupId>org.slf4j</groupId>
        <artifactId>slf4j-bom</artifactId>
        <version>${slf4j.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.apache.commons</groupId>
        <artifactId>commons-lang3</artifactId>
        <version>${commons-lang3.version}</version>
      </dependency>

      <!-- Micronaut's modules are newer than their BOM, so each one is pinned. Add a line for each further module. -->
      <dependency><groupId>io.micronaut</groupId><artifactId>micronaut-aop</artifactId><version>${micronaut.version}</version></dependency>
      <dependency><groupId>io.micronaut</groupId><artifactId>micronaut-buffer-netty</artifactId><version>${micronaut.version}</version></dependency>
      <dependency><groupId>io.micronaut</groupId><artifactId>micronaut-context</artifactId><version>${micronaut.version}</version></dependency>
      <dependency><groupId>io.micronaut</groupId><artifactId>micronaut-context-propagation</artifactId><version>${micronaut.version}</version></dependency>
      <dependency><groupId>io.micronaut</groupId><artifactId>micronaut-core</artifactId><version>${micronaut.version}</version></dependency>
      <dependency><groupId>io.micronaut</groupId><artifactId>micronaut-core-processor</artifactId><version>${micronaut.version}</version></dependency>
      <dependency><groupId>io.micronaut</groupId><artifactId>micronaut-core-reactive</artifactId><version>${micronaut.version}</version></dependency>
      <dependency><groupId>io.micronaut</groupId><artifactId>micronaut-discovery-core</artifactId><version>${micronaut.version}</version></dependency>
      <dependency><groupId>io.micronaut</groupId><artifactId>micronaut-http</artifactId><version>${micronaut.version}</version></dependency>
      <dependency><groupId>io.micronaut</groupId><artifactId>micronaut-http-client</artifactId><version>${micronaut.version}</version></dependency>
      <dependency><groupId>io.micronaut</groupId><artifactId>micronaut-http-client-core</artifactId><version>${micronaut.version}</version></dependency>
      <dependency><groupId>io.micronaut</groupId><artifactId>micronaut-http-netty</artifactId><version>${micronaut.version}</version></dependency>
      <dependency><groupId>io.micronaut</groupId><artifactId>micronaut-http-server</artifactId><version>${micronaut.version}</version></dependency>
      <dependency><groupId>io.micronaut</groupId><artifactId>micronaut-http-server-netty</artifactId><version>${micronaut.version}</version></dependency>
      <dependency><groupId>io.micronaut</groupId><artifactId>micronaut-inject</artifactId><version>${micronaut.version}</version></dependency>
      <dependency><groupId>io.micronaut</groupId><artifactId>micronaut-inject-java</artifactId><version>${micronaut.version}</version></dependency>
      <dependency><groupId>io.micronaut</groupId><artifactId>micronaut-jackson-core</artifactId><version>${micronaut.version}</version></dependency>
      <dependency><groupId>io.micronaut</groupId><artifactId>micronaut-json-core</artifactId><version>${micronaut.version}</version></dependency>
      <dependency><groupId>io.micronaut</groupId><artifactId>micronaut-management</artifactId><version>${micronaut.version}</version></dependency>
      <dependency><groupId>io.micronaut</groupId><artifactId>micronaut-retry</artifactId><version>${micronaut.version}</version></dependency>
      <dependency><groupId>io.micronaut</groupId><artifactId>micronaut-router</artifactId><version>${micronaut.version}</version></dependency>
      <dependency><groupId>io.micronaut</groupId><artifactId>micronaut-runtime</artifactId><version>${micronaut.version}</version></dependency>
      <dependency><groupId>io.micronaut</groupId><artifactId>micronaut-websocket</artifactId><version>${micronaut.version}</version></dependency>
      <!-- Serde requires this version -->
      <dependency>
        <groupId>io.micronaut.sourcegen</groupId>
        <artifactId>micronaut-sourcegen-annotations</artifactId>
        <version>2.2.4</version>
      </dependency>
      <dependency>
        <groupId>io.micronaut</groupId>
        <artifactId>micronaut-core-bom</artifactId>
        <version>${micronaut.bom.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>io.micronaut.kubernetes</groupId>
        <artifactId>micronaut-kubernetes-bom</artifactId>
        <version>${micronaut.kubernetes.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>io.opentelemetry</groupId>
        <artifactId>opentelemetry-bom</artifactId>
        <version>${opentelemetry.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>software.amazon.awssdk</groupId>
        <artifactId>bom</artifactId>
        <version>${aws.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>io.micronaut.serde</groupId>
        <artifactId>micronaut-serde-processor</artifactId>
        <version>${micronaut.serde.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency>
      <groupId>io.micronaut</groupId>
      <artifactId>micronaut-http-server-netty</artifactId>
    </dependency>
    <dependency>
      <groupId>io.micronaut</groupId>
      <artifactId>micronaut-http-client</artifactId>
    </dependency>
    <dependency>
      <groupId>io.micronaut</groupId>
      <artifactId>micronaut-management</artifactId>
    </dependency>
    <dependency>
      <!-- verifies signed tokens -->
      <groupId>org.bitbucket.b_c</groupId>
      <artifactId>jose4j</artifactId>
      <version>${jose4j.version}</version>
    </dependency>
    <dependency>
      <!-- BoringSSL, the TLS of nodes (docs/internals/adr/0019) -->
      <groupId>io.netty</groupId>
      <artifactId>netty-tcnative-boringssl-static</artifactId>
    </dependency>
    <dependency>
      <!-- Micronaut's ClientSslBuilder refers to its classes; without them PeerSslBuilder does not become a bean -->
      <groupId>io.netty</groupId>
      <artifactId>netty-codec-classes-quic</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <!-- annotations of micronaut-retry refer to it; without it javac prints warnings -->
      <groupId>jakarta.validation</groupId>
      <artifactId>jakarta.validation-api</artifactId>
      <version>3.1.1</version>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>io.micronaut</groupId>
      <artifactId>micronaut-retry</artifactId>
    </dependency>
    <dependency>
      <groupId>io.micronaut.serde</groupId>
      <artifactId>micronaut-serde-jackson</artifactId>
      <version>${micronaut.serde.version}</version>
    </dependency>
    <dependency>
      <groupId>io.micronaut.reactor</groupId>
      <artifactId>micronaut-reactor</artifactId>
      <version>${micronaut.reactor.version}</version>
    </dependency>
    <dependency>
      <groupId>io.micronaut.kubernetes</groupId>
      <artifactId>micronaut-kubernetes-discovery-client</artifactId>
      <exclusions>
        <!-- an annotation processor, which the module declares as a runtime dependency by mistake -->
        <exclusion>
          <groupId>io.micronaut</groupId>
          <artifactId>micronaut-inject-java</artifactId>
        </exclusion>
        <!-- clients for Consul, Eureka and Vault -->
        <exclusion>
          <groupId>io.micronaut.discovery</groupId>
          <artifactId>micronaut-discovery-client</artifactId>
        </exclusion>
        <!-- unused: a second JSON mapper, and bean validation -->
        <exclusion>
          <groupId>io.micronaut</groupId>
          <artifactId>micronaut-jackson-databind</artifactId>
        </exclusion>
        <exclusion>
          <groupId>io.micronaut.validation</groupId>
          <artifactId>micronaut-validation</artifactId>
        </exclusion>
        <!-- unused, 20 MB: binary messages, builders of typed models, and copying files into pods -->
        <exclusion>
          <groupId>io.kubernetes</groupId>
          <artifactId>client-java-proto</artifactId>
        </exclusion>
        <exclusion>
          <groupId>io.kubernetes</groupId>
          <artifactId>client-java-api-fluent</artifactId>
        </exclusion>
        <exclusion>
          <groupId>org.apache.commons</groupId>
          <artifactId>commons-compress</artifactId>
        </exclusion>
        <exclusion>
          <groupId>com.flipkart.zjsonpatch</groupId>
          <artifactId>zjsonpatch</artifactId>
        </exclusion>
        <!-- unused: binary messages, and rate limits for Kubernetes events -->
        <exclusion>
          <groupId>com.google.protobuf</groupId>
          <artifactId>protobuf-java</artifactId>
        </exclusion>
        <exclusion>
          <groupId>com.github.ben-manes.caffeine</groupId>
          <artifactId>caffeine</artifactId>
        </exclusion>
        <exclusion>
          <groupId>com.bucket4j</groupId>
          <artifactId>bucket4j-core</artifactId>
        </exclusion>
        <!-- unused: annotations -->
        <exclusion>
          <groupId>jakarta.ws.rs</groupId>
          <artifactId>jakarta.ws.rs-api</artifactId>
        </exclusion>
        <exclusion>
          <groupId>org.jetbrains.kotlin</groupId>
          <artifactId>kotlin-stdlib-common</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>io.micronaut.micrometer</groupId>
      <artifactId>micronaut-micrometer-registry-prometheus</artifactId>
      <version>${micronaut.micrometer.version}</version>
      <exclusions>
        <!-- the binary (protobuf) format, 2 MB: every Prometheus reads the text format -->
        <exclusion>
          <groupId>io.prometheus</groupId>
          <artifactId>prometheus-metrics-exposition-formats</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>io.prometheus</groupId>
      <artifactId>prometheus-metrics-exposition-textformats</artifactId>
      <version>${prometheus.version}</version>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>io.opentelemetry</groupId>
      <artifactId>opentelemetry-sdk-trace</artifactId>
    </dependency>
    <dependency>
      <groupId>io.opentelemetry</groupId>
      <artifactId>opentelemetry-exporter-otlp</artifactId>
      <exclusions>
        <!-- the exporter sends with the JDK's HTTP client instead -->
        <exclusion>
          <groupId>io.opentelemetry</groupId>
          <artifactId>opentelemetry-exporter-sender-okhttp</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>io.opentelemetry</groupId>
      <artifactId>opentelemetry-exporter-sender-jdk</artifactId>
    </dependency>
    <dependency>
      <groupId>commons-io</groupId>
      <artifactId>commons-io</artifactId>
      <version>${commons-io.version}</version>
    </dependency>
    <dependency>
      <groupId>info.picocli</groupId>
      <artifactId>picocli</artifactId>
      <version>${picocli.version}</version>
    </dependency>
    <dependency>
      <groupId>org.jline</groupId>
      <artifactId>jline-reader</artifactId>
      <version>${jline.version}</version>
      <exclusions>
        <!-- native binaries for eight platforms, unpacked at run time: JLine uses the JDK's foreign function API instead -->
        <exclusion>
          <groupId>org.jline</groupId>
          <artifactId>jline-native</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.jline</groupId>
      <artifactId>jline-terminal-ffm</artifactId>
      <version>${jline.version}</version>
      <scope>runtime</scope>
    </dependency>
    <!-- The archive: S3, and sts for web identity. The SDK uses JdkHttpService instead of its own HTTP clients. -->
    <dependency>
      <groupId>software.amazon.awssdk</groupId>
      <artifactId>s3</artifactId>
      <exclusions>
        <exclusion>
          <groupId>software.amazon.awssdk</groupId>
          <artifactId>apache-client</artifactId>
        </exclusion>
        <exclusion>
          <groupId>software.amazon.awssdk</groupId>
          <artifactId>apache5-client</artifactId>
        </exclusion>
        <exclusion>
          <groupId>software.amazon.awssdk</groupId>
          <artifactId>netty-nio-client</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>software.amazon.awssdk</groupId>
      <artifactId>sts</artifactId>
      <exclusions>
        <exclusion>
          <groupId>software.amazon.awssdk</groupId>
          <artifactId>apache-client</artifactId>
        </exclusion>
        <exclusion>
          <groupId>software.amazon.awssdk</groupId>
          <artifactId>apache5-client</artifactId>
        </exclusion>
        <exclusion>
          <groupId>software.amazon.awssdk</groupId>
          <artifactId>netty-nio-client</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <!-- Profiles of `aws sso login` and `aws login`. Beyond what s3 brings, they need only the JSON protocol. -->
    <dependency>
      <groupId>software.amazon.awssdk</groupId>
      <artifactId>sso</artifactId>
      <scope>runtime</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>software.amazon.awssdk</groupId>
      <artifactId>ssooidc</artifactId>
      <scope>runtime</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>software.amazon.awssdk</groupId>
      <artifactId>signin</artifactId>
      <scope>runtime</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>software.amazon.awssdk</groupId>
      <artifactId>aws-json-protocol</artifactId>
      <scope>runtime</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.hdrhistogram</groupId>
      <artifactId>HdrHistogram</artifactId>
      <version>${hdrhistogram.version}</version>
    </dependency>
    <!-- the Java client parses HTTP with HttpCore, and drives its TLS engine with tls-channel -->
    <dependency>
      <groupId>org.apache.httpcomponents.core5</groupId>
      <artifactId>httpcore5</artifactId>
      <version>${httpcore.version}</version>
    </dependency>
    <dependency>
      <groupId>com.github.marianobarrios</groupId>
      <artifactId>tls-channel</artifactId>
      <version>${tls-channel.version}</version>
    </dependency>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
      <version>${jspecify.version}</version>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
    </dependency>
    <dependency>
      <groupId>org.yaml</groupId>
      <artifactId>snakeyaml</artifactId>
      <version>${snakeyaml.version}</version>
    </dependency>

    <!-- JavaScript libraries of the web pages. The build unpacks one file of chart.js and two of Swagger UI into the jar.
         The scope puts them into the SBOM. -->
    <dependency>
      <groupId>org.webjars.npm</groupId>
      <artifactId>chart.js</artifactId>
      <version>${chart.js.version}</version>
      <scope>runtime</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.webjars</groupId>
      <artifactId>swagger-ui</artifactId>
      <version>${swagger-ui.version}</version>
      <scope>runtime</scope>
    </dependency>

    <dependency>
      <groupId>io.micronaut.test</groupId>
      <artifactId>micronaut-test-junit5</artifactId>
      <version>${micronaut.test.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.assertj</groupId>
      <artifactId>assertj-core</artifactId>
      <version>${assertj.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.awaitility</groupId>
      <artifactId>awaitility</artifactId>
      <version>${awaitility.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.swagger.parser.v3</groupId>
      <artifactId>swagger-parser-v3</artifactId>
      <version>${swagger-parser.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <!-- the driver (200 MB) is a dependency of the profile "browser" only -->
      <groupId>com.microsoft.playwright</groupId>
      <artifactId>playwright</artifactId>
      <version>${playwright.version}</version>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <groupId>com.microsoft.playwright</groupId>
          <artifactId>driver-bundle</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <!-- only for the axe-core script that it contains -->
      <groupId>com.deque.html.axe-core</groupId>
      <artifactId>playwright</artifactId>
      <version>${axe.version}</version>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit-junit6</artifactId>
      <version>${archunit.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <!-- contains Helm as a library, so the chart's tests need no installed Helm -->
      <groupId>com.marcnuri.helm-java</groupId>
      <artifactId>helm-java</artifactId>
      <version>${helm-java.version}</version>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <!-- The jar without libraries. The shaded jar is renamed to target/replog.jar when it is complete. -->
    <finalName>replog-classes</finalName>

    <pluginManagement>
      <plugins>
        <plugin>
          <artifactId>maven-clean-plugin</artifactId>
          <version>3.5.0</version>
        </plugin>
        <plugin>
          <artifactId>maven-resources-plugin</artifactId>
          <version>3.5.0</version>
        </plugin>
        <plugin>
          <artifactId>maven-install-plugin</artifactId>
          <version>3.2.0</version>
        </plugin>
        <plugin>
          <artifactId>maven-deploy-plugin</artifactId>
          <version>3.2.0</version>
        </plugin>
        <plugin>
          <artifactId>maven-site-plugin</artifactId>
          <version>3.22.0</version>
        </plugin>
      </plugins>
    </pluginManagement>

    <plugins>
      <plugin>
        <artifactId>maven-enforcer-plugin</artifactId>
        <version>${enforcer.version}</version>
        <executions>
          <execution>
            <id>tools</id>
            <goals>
              <goal>enforce</goal>
            </goals>
            <configuration>
              <rules>
                <requireMavenVersion>
                  <version>3.10</version>
                </requireMavenVersion>
                <requireJavaVersion>
                  <version>25</version>
                </requireJavaVersion>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>

      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>3.16.0</version>
        <configuration>
          <fork>true</fork>
          <executable>${java.home}/bin/javac</executable>
          <parameters>true</parameters>
          <showWarnings>true</showWarnings>
          <annotationProcessorPathsUseDepMgmt>true</annotationProcessorPathsUseDepMgmt>
          <annotationProcessorPaths>
            <path>
              <groupId>io.micronaut</groupId>
              <artifactId>micronaut-inject-java</artifactId>
            </path>
            <path>
              <groupId>io.micronaut.serde</groupId>
              <artifactId>micronaut-serde-processor</artifactId>
            </path>
          </annotationProcessorPaths>
          <compilerArgs>
            <arg>-Xlint:all,-processing,-serial,-classfile</arg>
            <arg>-Amicronaut.processing.group=io.replog</arg>
            <arg>-Amicronaut.processing.module=replog</arg>
            <!-- a compilation is too short for the JVM's optimizing compiler, and for a heap that grows step by step -->
            <arg>-J-XX:TieredStopAtLevel=1</arg>
            <arg>-J-XX:+UseSerialGC</arg>
            <arg>-J-Xms768m</arg>
          </compilerArgs>
        </configuration>
        <executions>
          <execution>
            <id>default-compile</id>
            <configuration>
              <compileSourceRoots>
                <root>${project.basedir}/src/main/java</root>
                <root>${project.basedir}/client/java/src/main/java</root>
              </compileSourceRoots>
            </configuration>
          </execution>
        </executions>
      </plugin>

      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <version>${surefire.version}</version>
        <configuration>
          <groups>${unit.tags}</groups>
          <forkedProcessTimeoutInSeconds>${unit.seconds}</forkedProcessTimeoutInSeconds>
          <statelessTestsetInfoReporter>
            <disable>true</disable>
          </statelessTestsetInfoReporter>
        </configuration>
      </plugin>

      <plugin>
        <artifactId>maven-failsafe-plugin</artifactId>
        <version>${surefire.version}</version>
        <configuration>
          <statelessTestsetInfoReporter>
            <disable>true</disable>
          </statelessTestsetInfoReporter>
          <!-- test the compiled classes; the shaded jar would shadow the dependencies on the class path -->
          <classesDirectory>${project.build.outputDirectory}</classesDirectory>
          <systemPropertyVariables>
            <replog.jar>${project.build.directory}/replog.jar</replog.jar>
            <replog.fork>${surefire.forkNumber}</replog.fork>
          </systemPropertyVariables>
        </configuration>
        <executions>
          <execution>
            <goals>
              <goal>integration-test</goal>
              <goal>verify</goal>
            </goals>
            <configuration>
              <groups>(${it.tags}) &amp; !detection &amp; !load</groups>
              <!-- these JVMs mostly wait for nodes, from which an optimizing compiler would take the processors -->
              <argLine>-XX:TieredStopAtLevel=1 ${test.jvm}</argLine>
            </configuration>
          </execution>
          <execution>
            <!-- these nodes have the product's short timeouts, so no browser and no load runs beside them -->
            <id>detection</id>
            <phase>${slow.phase}</phase>
            <goals>
              <goal>integration-test</goal>
            </goals>
            <configuration>
              <groups>(${it.tags}) &amp; detection</groups>
              <argLine>-XX:TieredStopAtLevel=1 ${test.jvm}</argLine>
            </configuration>
          </execution>
          <execution>
            <!-- these tests use all processors, so no other test runs beside them -->
            <id>load</id>
            <phase>${slow.phase}</phase>
            <goals>
              <goal>integration-test</goal>
            </goals>
            <configuration>
              <groups>(${it.tags}) &amp; load</groups>
              <forkCount>1</forkCount>
            </configuration>
          </execution>
        </executions>
      </plugin>

      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <version>3.5.1</version>
      </plugin>

      <plugin>
        <artifactId>maven-shade-plugin</artifactId>
        <version>3.6.2</version>
        <executions>
          <execution>
            <phase>package</phase>
            <goals>
              <goal>shade</goal>
            </goals>
            <configuration>
              <finalName>replog</finalName>
              <createDependencyReducedPom>false</createDependencyReducedPom>
              <artifactSet>
                <excludes>
                  <exclude>org.webjars:*</exclude>
                  <exclude>org.webjars.npm:*</exclude>
                </excludes>
              </artifactSet>
              <filters>
                <filter>
                  <artifact>*:*</artifact>
                  <excludes>
                    <exclude>META-INF/*.SF</exclude>
                    <exclude>META-INF/*.DSA</exclude>
                    <exclude>META-INF/*.RSA</exclude>
                    <exclude>META-INF/MANIFEST.MF</exclude>
                    <exclude>META-INF/maven/**</exclude>
                    <exclude>META-INF/native/*.dll</exclude>
                    <exclude>META-INF/config-properties.adoc</exclude>
                    <exclude>META-INF/spring-configuration-metadata.json</exclude>
                    <exclude>META-INF/versions/*/module-info.class</exclude>
                    <exclude>module-info.class</exclude>
                  </excludes>
                </filter>
                <!-- The Kubernetes client brings typed models and 150 beans for unused parts of the API, which would slow every
                     start. The filters below keep the used part. KubernetesMembersIT, KubeconfigIT and StolenAddressIT fail
                     if a class is missing. -->
                <filter>
                  <artifact>io.kubernetes:client-java-api</artifact>
                  <includes>
                    <include>io/kubernetes/client/*/*</include>
                    <include>io/kubernetes/client/openapi/auth/**</include>
                    <include>io/kubernetes/client/openapi/models/**</include>
                    <include>io/kubernetes/client/openapi/apis/CoreV1Api*</include>
                    <include>io/kubernetes/client/openapi/apis/CustomObjectsApi*</include>
                  </includes>
                </filter>
                <filter>
                  <artifact>io.micronaut.kubernetes:micronaut-kubernetes-client</artifact>
                  <includes>
                    <include>**/*ApiClient*</include>
                    <include>**/*CoreV1ApiFactory*</include>
                    <include>**/*Discovery*</include>
                    <include>**/*Resolver*</include>
                    <include>**/Apis*</include>
                    <include>**/ModelMapper*</include>
                    <include>**/OkHttpClientLogging*</include>
                  </includes>
                </filter>
                <filter>
                  <artifact>io.micronaut.kubernetes:micronaut-kubernetes-client-reactor</artifact>
                  <includes>
                    <include>**/AsyncCallbackSink*</include>
                    <include>**/*CoreV1ApiReactorClient*</include>
                  </includes>
                </filter>
              </filters>
              <transformers>
                <!-- META-INF/micronaut needs no transformer, because it contains one file per class -->
                <transformer implementation="org.apache.maven.plugins.shade.resource.ServicesResourceTransformer"/>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ApacheLicenseResourceTransformer"/>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ApacheNoticeResourceTransformer">
                  <addHeader>false</addHeader>
                </transformer>
                <transformer implementation="org.apache.maven.plugins.shade.resource.AppendingTransformer">
                  <resource>META-INF/io.netty.versions.properties</resource>
                </transformer>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ManifestResourceTransformer">
                  <manifestEntries>
                    <Main-Class>io.replog.Application</Main-Class>
                    <Multi-Release>true</Multi-Release>
                    <Enable-Native-Access>ALL-UNNAMED</Enable-Native-Access>
                    <Implementation-Title>replog</Implementation-Title>
                    <Implementation-Version>${project.version}</Implementation-Version>
                  </manifestEntries>
                </transformer>
              </transformers>
            </configuration>
          </execution>
        </executions>
      </plugin>

      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <version>3.11.0</version>
        <executions>
          <execution>
            <id>pages</id>
            <phase>generate-resources</phase>
            <goals>
              <goal>unpack-dependencies</goal>
            </goals>
            <configuration>
              <includeGroupIds>org.webjars,org.webjars.npm</includeGroupIds>
              <includes>**/chart.umd.min.js,**/swagger-ui-bundle.js,**/swagger-ui.css</includes>
              <fileMappers>
                <org.codehaus.plexus.components.io.filemappers.FlattenFileMapper implementation="org.codehaus.plexus.components.io.filemappers.FlattenFileMapper"/>
              </fileMappers>
              <outputDirectory>${project.build.outputDirectory}/pages</outputDirectory>
            </configuration>
          </execution>
          <execution>
            <id>formatter</id>
            <phase>${format.phase}</phase>
            <goals>
              <goal>copy</goal>
            </goals>
            <configuration>
              <artifactItems>
                <artifactItem>
                  <groupId>com.google.googlejavaformat</groupId>
                  <artifactId>google-java-format</artifactId>
                  <version>${google-java-format.version}</version>
                  <classifier>all-deps</classifier>
                </artifactItem>
              </artifactItems>
              <outputDirectory>${project.build.directory}/tools</outputDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <version>3.8.1</version>
        <executions>
          <execution>
            <id>format</id>
            <phase>${format.phase}</phase>
            <goals>
              <goal>exec</goal>
            </goals>
            <configuration>
              <executable>${java.home}/bin/java</executable>
              <arguments>
                <argument>-XX:TieredStopAtLevel=1</argument>
                <argument>--add-exports=jdk.compiler/com.sun.tools.javac.api=ALL-UNNAMED</argument>
                <argument>--add-exports=jdk.compiler/com.sun.tools.javac.code=ALL-UNNAMED</argument>
                <argument>--add-exports=jdk.compiler/com.sun.tools.javac.file=ALL-UNNAMED</argument>
                <argument>--add-exports=jdk.compiler/com.sun.tools.javac.parser=ALL-UNNAMED</argument>
                <argument>--add-exports=jdk.compiler/com.sun.tools.javac.tree=ALL-UNNAMED</argument>
                <argument>--add-exports=jdk.compiler/com.sun.tools.javac.util=ALL-UNNAMED</argument>
                <argument>-cp</argument>
                <argument>${project.build.directory}/tools/google-java-format-${google-java-format.version}-all-deps.jar</argument>
                <argument>${project.basedir}/src/build/Format.java</argument>
                <argument>${format.action}</argument>
                <argument>${project.basedir}/src</argument>
                <argument>${project.basedir}/client/java/src</argument>
              </arguments>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>lint</id>
      <properties>
        <format.phase>validate</format.phase>
      </properties>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-enforcer-plugin</artifactId>
            <executions>
              <execution>
                <id>known-vulnerabilities</id>
                <goals>
                  <goal>enforce</goal>
                </goals>
                <configuration>
                  <rules>
                    <!-- Add the findings of the OSV scan (docs/internals/releasing.md), so that no later build has them again. -->
                    <bannedDependencies>
                      <message>A library has a known vulnerability. Set a newer version in pom.xml.</message>
                      <excludes>
                        <exclude>ch.qos.logback:logback-classic:(,1.6.5)</exclude> <!-- CVE-2026-19880 CVE-2026-104721 CVE-2026-13006 -->
                        <exclude>ch.qos.logback:logback-core:(,1.5.35)</exclude> <!-- CVE-2026-13006 CVE-2026-1225 -->
                        <exclude>com.fasterxml.jackson.core:jackson-core:[2.21,2.21.6)</exclude> <!-- CVE-2026-68498 -->
                        <exclude>com.fasterxml.jackson.core:jackson-databind:[2.19,2.21.10)</exclude> <!-- advisories in the OSV database -->
                        <exclude>com.google.protobuf:protobuf-java:(,3.25.5)</exclude> <!-- CVE-2024-7254 -->
                        <exclude>com.squareup.okio:okio:(,3.4.0)</exclude> <!-- CVE-2023-3635 -->
                        <exclude>com.squareup.okio:okio-jvm:(,3.4.0)</exclude> <!-- CVE-2023-3635 -->
                        <exclude>io.micrometer:micrometer-core:(,1.16.7)</exclude> <!-- CVE-2026-59295 CVE-2026-59296 CVE-2026-40984 -->
                        <exclude>io.micronaut:micronaut-context:[4.0,4.10.22)</exclude> <!-- CVE-2026-44241 -->
                        <exclude>io.micronaut:micronaut-http-server:[4.0,4.10.17)</exclude> <!-- CVE-2026-33012 -->
                        <exclude>io.netty:netty-codec-http:[4.2.0,4.2.18)</exclude> <!-- CVE-2026-89044 CVE-2026-59903 CVE-2026-50020 -->
                        <exclude>io.netty:netty-codec-http2:[4.2.0,4.2.15)</exclude> <!-- CVE-2026-50560 CVE-2026-47244 -->
                        <exclude>io.netty:netty-handler:[4.2.0,4.2.15)</exclude> <!-- CVE-2026-50010 CVE-2026-45416 CVE-2026-44249 -->
                        <exclude>io.netty:netty-handler-proxy:[4.2.0,4.2.13)</exclude> <!-- CVE-2026-42578 -->
                        <exclude>io.opentelemetry:opentelemetry-api:(,1.62.0)</exclude> <!-- CVE-2026-45292 -->
                        <exclude>io.projectreactor:reactor-core:(,3.8.7)</exclude> <!-- advisories in the OSV database -->
                        <exclude>org.apache.commons:commons-lang3:[3.0,3.18.0)</exclude> <!-- CVE-2025-48924 -->
                        <exclude>org.bitbucket.b_c:jose4j:(,0.9.6)</exclude> <!-- CVE-2024-29371 -->
                        <exclude>org.bouncycastle:bcpkix-jdk18on:(,1.84)</exclude> <!-- CVE-2026-5588 -->
                        <exclude>org.bouncycastle:bcprov-jdk18on:(,1.85)</exclude> <!-- CVE-2026-59650 CVE-2026-58062 CVE-2026-8763 CVE-2026-5598 -->
                        <exclude>org.jetbrains.kotlin:kotlin-stdlib:(,1.6.0)</exclude> <!-- CVE-2022-24329 -->
                        <exclude>org.jline:jline-reader:[3.30,3.30.17)</exclude> <!-- advisories in the OSV database -->
                        <exclude>org.webjars:swagger-ui:(,5.32.13)</exclude> <!-- advisories of the DOMPurify in its bundle -->
                        <exclude>org.yaml:snakeyaml:(,2.0)</exclude> <!-- CVE-2022-1471 -->
                      </excludes>
                    </bannedDependencies>
                  </rules>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- Writes the SBOM of the jar, target/bom.json -->
      <id>sbom</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.cyclonedx</groupId>
            <artifactId>cyclonedx-maven-plugin</artifactId>
            <version>2.9.3</version>
            <executions>
              <execution>
                <phase>validate</phase>
                <goals>
                  <goal>makeBom</goal>
                </goals>
                <configuration>
                  <includeTestScope>false</includeTestScope>
                  <includeProvidedScope>false</includeProvidedScope>
                  <outputFormat>json</outputFormat>
                  <outputName>bom</outputName>
                  <skipNotDeployed>false</skipNotDeployed>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <id>format</id>
      <properties>
        <format.phase>validate</format.phase>
        <format.action>apply</format.action>
      </properties>
    </profile>
    <profile>
      <!-- Micronaut's annotation processors as libraries, for src/dev/compile -->
      <id>processors</id>
      <dependencies>
        <dependency>
          <groupId>io.micronaut</groupId>
          <artifactId>micronaut-inject-java</artifactId>
          <scope>provided</scope>
        </dependency>
        <dependency>
          <groupId>io.micronaut.serde</groupId>
          <artifactId>micronaut-serde-processor</artifactId>
          <scope>provided</scope>
        </dependency>
      </dependencies>
    </profile>
    <profile>
      <!-- Microbenchmarks: mvn -Pjmh -Dmaven.test.skip=true process-classes [-Djmh="walk -f 2"] -->
      <id>jmh</id>
      <properties>
        <jmh.version>1.37</jmh.version>
        <jmh>.*</jmh>
      </properties>
      <dependencies>
        <dependency>
          <groupId>org.openjdk.jmh</groupId>
          <artifactId>jmh-core</artifactId>
          <version>${jmh.version}</version>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>org.openjdk.jmh</groupId>
          <artifactId>jmh-generator-annprocess</artifactId>
          <version>${jmh.version}</version>
          <scope>test</scope>
        </dependency>
      </dependencies>
      <build>
        <plugins>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>exec-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>compile-benchmarks</id>
                <phase>process-classes</phase>
                <goals>
                  <goal>exec</goal>
                </goals>
                <configuration>
                  <executable>${java.home}/bin/javac</executable>
                  <classpathScope>test</classpathScope>
                  <commandlineArgs>-proc:full -processor org.openjdk.jmh.generators.BenchmarkProcessor -d ${project.build.directory}/jmh -cp %classpath ${project.basedir}/src/jmh/java/io/replog/core/CoreBenchmark.java ${project.basedir}/src/jmh/java/io/replog/http/read/JsonBenchmark.java</commandlineArgs>
                </configuration>
              </execution>
              <execution>
                <id>run-benchmarks</id>
                <phase>process-classes</phase>
                <goals>
                  <goal>exec</goal>
                </goals>
                <configuration>
                  <executable>${java.home}/bin/java</executable>
                  <classpathScope>test</classpathScope>
                  <commandlineArgs>-cp ${project.build.directory}/jmh${path.separator}%classpath org.openjdk.jmh.Main ${jmh}</commandlineArgs>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- -Dtest=... runs the named tests, whatever their tags -->
      <id>named-test</id>
      <activation>
        <property>
          <name>test</name>
        </property>
      </activation>
      <properties>
        <unit.tags>any() | none()</unit.tags>
      </properties>
    </profile>
    <profile>
      <!-- and so does -Dit.test=... -->
      <id>named-it</id>
      <activation>
        <property>
          <name>it.test</name>
        </property>
      </activation>
      <properties>
        <it.tags>any() | none()</it.tags>
        <slow.phase>integration-test</slow.phase>
      </properties>
    </profile>
    <profile>
      <!-- Runs all tests, Error Prone and NullAway. -->
      <id>slow</id>
      <properties>
        <unit.tags>any() | none()</unit.tags>
        <it.tags>any() | none()</it.tags>
        <slow.phase>integration-test</slow.phase>
        <test.jit>-XX:FreqInlineSize=100 -XX:InlineSmallCode=1000 -XX:MaxInlineLevel=6</test.jit>
      </properties>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-compiler-plugin</artifactId>
            <configuration>
              <compilerArgs combine.children="append">
                <arg>-XDcompilePolicy=simple</arg>
                <arg>--should-stop=ifError=FLOW</arg>
                <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.api=ALL-UNNAMED</arg>
                <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.file=ALL-UNNAMED</arg>
                <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.main=ALL-UNNAMED</arg>
                <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.model=ALL-UNNAMED</arg>
                <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.parser=ALL-UNNAMED</arg>
                <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.processing=ALL-UNNAMED</arg>
                <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.tree=ALL-UNNAMED</arg>
                <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.util=ALL-UNNAMED</arg>
                <arg>-J--add-opens=jdk.compiler/com.sun.tools.javac.code=ALL-UNNAMED</arg>
                <arg>-J--add-opens=jdk.compiler/com.sun.tools.javac.comp=ALL-UNNAMED</arg>
              </compilerArgs>
            </configuration>
            <executions>
              <!-- Passes of their own: the usual ones skip sources that a build without this profile has compiled.
                   Only these treat warnings as errors, so a new warning of a later JDK breaks no user's build. -->
              <execution>
                <id>error-prone-main</id>
                <phase>process-test-classes</phase>
                <goals>
                  <goal>testCompile</goal>
                </goals>
                <configuration>
                  <compileSourceRoots>
                    <root>${project.basedir}/src/main/java</root>
                    <root>${project.basedir}/client/java/src/main/java</root>
                  </compileSourceRoots>
                  <outputDirectory>${project.build.directory}/error-prone/main</outputDirectory>
                  <proc>none</proc>
                  <annotationProcessorPaths>
                    <path>
                      <groupId>com.google.errorprone</groupId>
                      <artifactId>error_prone_core</artifactId>
                      <version>${errorprone.version}</version>
                    </path>
                    <path>
                      <groupId>com.uber.nullaway</groupId>
                      <artifactId>nullaway</artifactId>
                      <version>${nullaway.version}</version>
                    </path>
                  </annotationProcessorPaths>
                  <compilerArgs combine.children="append">
                    <arg>-Xplugin:ErrorProne ${errorprone.args} -Xep:NullAway:ERROR</arg>
                    <arg>-Werror</arg>
                  </compilerArgs>
                </configuration>
              </execution>
              <execution>
                <id>error-prone-test</id>
                <phase>process-test-classes</phase>
                <goals>
                  <goal>testCompile</goal>
                </goals>
                <configuration>
                  <compileSourceRoots>
                    <root>${project.basedir}/src/test/java</root>
                  </compileSourceRoots>
                  <outputDirectory>${project.build.directory}/error-prone/test</outputDirectory>
                  <proc>none</proc>
                  <annotationProcessorPaths>
                    <path>
                      <groupId>com.google.errorprone</groupId>
                      <artifactId>error_prone_core</artifactId>
                      <version>${errorprone.version}</version>
                    </path>
                    <path>
                      <groupId>com.uber.nullaway</groupId>
                      <artifactId>nullaway</artifactId>
                      <version>${nullaway.version}</version>
                    </path>
                  </annotationProcessorPaths>
                  <compilerArgs combine.children="append">
                    <arg>-Xplugin:ErrorProne ${errorprone.args} -Xep:NullAway:OFF</arg>
                    <arg>-Werror</arg>
                  </compilerArgs>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- Tests the web pages in Chromium if it is installed. Other builds do not download the browser driver. -->
      <id>browser</id>
      <activation>
        <file>
          <exists>/usr/bin/chromium</exists>
        </file>
        <property>
          <name>!maven.test.skip</name>
        </property>
      </activation>
      <dependencies>
        <dependency>
          <groupId>com.microsoft.playwright</groupId>
          <artifactId>driver-bundle</artifactId>
          <version>${playwright.version}</version>
          <scope>test</scope>
        </dependency>
      </dependencies>
    </profile>
    <profile>
      <!-- Checks versions and licenses of the jar's libraries. Works offline when all artifacts are downloaded. -->
      <id>supply-chain</id>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-enforcer-plugin</artifactId>
            <executions>
              <execution>
                <goals>
                  <goal>enforce</goal>
                </goals>
                <configuration>
                  <rules>
                    <banDuplicatePomDependencyVersions/>
                    <banDynamicVersions/>
                    <requirePluginVersions>
                      <banLatest>true</banLatest>
                      <banRelease>true</banRelease>
                      <banSnapshots>true</banSnapshots>
                    </requirePluginVersions>
                    <bannedDependencies>
                      <excludes>
                        <!-- Logback is the only logging backend -->
                        <exclude>log4j:*</exclude>
                        <exclude>org.apache.logging.log4j:*:*:*:runtime</exclude>
                        <exclude>commons-logging:*:*:*:runtime</exclude>
                      </excludes>
                    </bannedDependencies>
                    <requireUpperBoundDeps>
                      <excludes>
                        <!-- the platform's BOM sets a lower version than a library requires, for all modules of the platform -->
                        <exclude>jakarta.annotation:jakarta.annotation-api</exclude>
                      </excludes>
                    </requireUpperBoundDeps>
                  </rules>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>license-maven-plugin</artifactId>
            <version>2.11.1</version>
            <executions>
              <execution>
                <phase>verify</phase>
                <goals>
                  <goal>add-third-party</goal>
                </goals>
                <configuration>
                  <includeScopes>compile|runtime</includeScopes>
                  <excludedScopes>test,provided,system</excludedScopes>
                  <failOnMissing>true</failOnMissing>
                  <failOnBlacklist>true</failOnBlacklist>
                  <includedLicenses>Apache License, Version 2.0|Apache License 2.0|Apache 2.0|Apache-2.0|The Apache License, Version 2.0|The Apache Software License, Version 2.0|The Apache Software License, version 2.0|MIT|MIT License|MIT-0|The MIT License|BSD-2-Clause|BSD-3-Clause|The BSD License|Bouncy Castle Licence|Public Domain, per Creative Commons CC0|EPL 2.0|EPL-2.0|Eclipse Public License - v 2.0|CDDL + GPLv2 with classpath exception|GPL2 w/ CPE|GNU Lesser General Public License</includedLicenses>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
