package io.replog.chart;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.yaml.snakeyaml.Yaml;

/** The chart rejects an invalid value, and the message names the value. */
@Tag("slow")
class ChartValuesTest {
  /** A default of {@code enabled} would overrule the tags of a parent chart. */
  private static final List<String> OF_A_PARENT = List.of(".global", ".enabled");

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          secondaries: {replicaCount: -1}           | /secondaries/replicaCount
          secondaries: {replicaCount: two}          | /secondaries/replicaCount
          secondaries: {replicaCount: 1.5}          | /secondaries/replicaCount
          secondaries: {delaysMs: abc}              | /secondaries/delaysMs
          secondaries: {delaysMs: '0,500'}          | /secondaries/delaysMs
          secondaries: {delaysMs: [0, -5]}          | /secondaries/delaysMs/1
          secondaries: {delaysMs: [0, fast]}        | /secondaries/delaysMs/1
          secondaries: {delaysMs: 3600001}          | /secondaries/delaysMs
          secondaries: {replicas: 2}                | replicas
          secondarys: {replicaCount: 2}             | secondarys
          master: {replicaCount: 0}                 | /master/replicaCount
          master: {delayMs: -1}                     | /master/delayMs
          master: {persistence: {enabled: maybe}}   | /master/persistence/enabled
          image: {tga: 1.0.0}                       | tga
          image: {digest: latest}                   | /image/digest
          writeConcern: {default: most}             | /writeConcern/default
          writeConcern: {default: 0}                | /writeConcern/default
          writeConcern: {default: 4}                | writeConcern.default: 4 copies are more
          persistence: {size: much}                 | /persistence/size
          persistence: {size: 0Gi}                  | /persistence/size
          master: {resources: {limits: {memory: 192Mi}}} | master.resources: requests.memory (256Mi) must not
          master: {resources: {limits: {memory: 112Mi}}} | master.resources.limits.memory: 112Mi is too little
          master: {resources: {limits: {memory: 143Mi}}} | master.resources.limits.memory: 143Mi is too little
          secondaries: {resources: {limits: {memory: 128M}}} | secondaries.resources.limits.memory: 128M is too little
          secondaries: {resources: {requests: {memory: 64M}, limits: {memory: 100M}}} | secondaries.resources.limits.memory: 100M is too little
          secondaries: {resources: {requests: {memory: 2G}}} | secondaries.resources: requests.memory (2G)
          persistence: {retention: {whenScaled: No}} | /persistence/retention/whenScaled
          service: {type: LoadBalancer}             | security.allowAnonymous
          {ingress: {enabled: true, className: nginx}, security: {enabled: true}} | in clear text
          {ingress: {enabled: true, annotations: {nginx.ingress.kubernetes.io/proxy-body-size: 8m}}, security: {enabled: true}} | in clear text
          networkPolicy: {clients: [{podSelector: {matchLabel: {a: b}}}]} | /networkPolicy/clients/0/podSelector
          ingress: {enabled: true}                  | security.allowAnonymous
          {ingress: {enabled: true, annotations: {nginx.ingress.kubernetes.io/backend-protocol: HTTPS}}, security: {enabled: true}} | proxy-ssl-verify
          {ingress: {enabled: true, annotations: {nginx.ingress.kubernetes.io/backend-protocol: HTTPS, nginx.ingress.kubernetes.io/proxy-ssl-verify: 'on'}}, security: {enabled: true}} | proxy-ssl-secret
          {ingress: {enabled: true, annotations: {nginx.ingress.kubernetes.io/proxy-ssl-secret: replog/node}}, tls: {existingSecret: node}, security: {enabled: true}} | only ca.crt
          {ingress: {enabled: true, annotations: {nginx.ingress.kubernetes.io/proxy-ssl-secret: replog/replog-ca}}, tls: {certManager: true}, security: {enabled: true}} | only ca.crt
          {ingress: {enabled: true, annotations: {nginx.ingress.kubernetes.io/ssl-passthrough: 'true'}}, security: {enabled: true}} | in clear text
          {ingress: {enabled: true, className: nginx-internal}, security: {enabled: true}} | in clear text
          networkPolicy: {clients: [{ipBlock: {cidr: "::ffff:0:0/96"}}]} | security.allowAnonymous
          networkPolicy: {clients: [{ipBlock: {cidr: "::ffff:0:0/096"}}]} | security.allowAnonymous
          tls: {caSecret: a}                        | needs tls.existingSecret
          httpRoute: {parentRefs: [{name: a}]}      | security.allowAnonymous
          {httpRoute: {parentRefs: [{name: a}]}, security: {enabled: true}} | sectionName
          {httpRoute: {parentRefs: [{name: a, port: 80}]}, security: {enabled: true}} | HTTPS
          networkPolicy: {clients: [{ipBlock: {cidr: 0.0.0.0/0}}]} | security.allowAnonymous
          networkPolicy: {readers: [{namespaceSelector: {matchLabels: {}}}]} | security.allowAnonymous
          networkPolicy: {clients: [{ipBlock: {cidr: 0.0.0.0/1}}, {ipBlock: {cidr: 128.0.0.0/1}}]} | security.allowAnonymous
          networkPolicy: {clients: [{namespaceSelector: {matchExpressions: [{key: kubernetes.io/metadata.name, operator: Exists}]}}]} | security.allowAnonymous
          networkPolicy: {clients: [{namespaceSelector: {matchExpressions: [{key: a, operator: DoesNotExist}]}}]} | security.allowAnonymous
          networkPolicy: {clients: [{namespaceSelector: {matchExpressions: [{key: a, operator: NotIn, values: [b]}]}}]} | security.allowAnonymous
          retention: {bytes: 10GB}                  | /retention/bytes
          retention: {age: 7}                       | /retention/age
          retention: {absentAfter: soon}            | /retention/absentAfter
          {retention: {absentAfter: 1h}, extraEnv: [{name: REPLOG_RETENTION_ABSENT_AFTER, value: 1d}]} | extraEnv also sets REPLOG_RETENTION_ABSENT_AFTER
          {retention: {age: 7d}, extraEnv: [{name: REPLOG_RETENTION_AGE, value: 1d}]} | extraEnv also sets REPLOG_RETENTION_AGE
          streams: {producerAge: 1d}                | /streams/producerAge
          {streams: {producerAge: 10m}, extraEnv: [{name: REPLOG_STREAMS_PRODUCER_AGE, value: 1h}]} | extraEnv also sets REPLOG_STREAMS_PRODUCER_AGE
          archive: {verify: {schedule: daily}}      | /archive/verify/schedule
          antiAffinity: strong                      | /antiAffinity
          secondaries: {autoscaling: {enabled: true, minReplicas: 9}} | autoscaling.minReplicas
          networkPolicy: {clients: [{namespaceSelector: {}, podSelector: {matchLabels: {a: b}}}]} | security.allowAnonymous
          secondaries: {autoscaling: {targetCPUUtilizationPercentage: '80%'}} | /secondaries/autoscaling/targetCPUUtilizationPercentage
          secondaries: {autoscaling: {targetCPUUtilizationPercentage: 0}} | /secondaries/autoscaling/targetCPUUtilizationPercentage
          master: {autoscaling: {enabled: true}}    | needs master.replicaCount=2 or more
          master: {replicaCount: 7, autoscaling: {enabled: true}} | maxReplicas: 6 is below the minimum
          master: {autoscaling: {maxReplicas: 10}}  | /master/autoscaling/maxReplicas
          master: {autoscaling: {minReplicas: 2}}   | minReplicas
          master: {autoscaling: {targetCPU: '80%'}} | /master/autoscaling/targetCPU
          master: {autoscaling: {targetCPU: 0m}}    | /master/autoscaling/targetCPU
          master: {autoscaling: {targetCPU: 0}}     | /master/autoscaling/targetCPU
          master: {autoscaling: {targetCPU: 600}}   | /master/autoscaling/targetCPU
          master: {replicaCount: 2, autoscaling: {enabled: true}, resources: {limits: {cpu: 650m}}} | limits.cpu=650m does not allow
          master: {replicaCount: 2, autoscaling: {enabled: true, targetCPU: 1.5}, resources: {limits: {cpu: 1}}} | limits.cpu=1 does not allow
          {master: {replicaCount: 2, autoscaling: {enabled: true}}, secondaries: {replicaCount: 0}} | secondaries.replicaCount is 0
          networkPolicy: {clients: [{pod: x}]}      | /networkPolicy/clients/0
          evidence: {existingSecret: k}             | evidence: existingSecret goes with
          evidence: {ringConfigMap: r}              | evidence: existingSecret goes with
          {evidence: {existingSecret: k, ringConfigMap: r}, master: {replicaCount: 2}} | master.replicaCount=1
          {evidence: {existingSecret: k, ringConfigMap: r}, secondaries: {autoscaling: {enabled: true}}} | autoscaling
          http: {hosts: ['http://a']}               | /http/hosts/0
          extraEnv: [{name: A, vale: b}]            | /extraEnv/0
          extraVolumeMounts: [{name: a}]            | /extraVolumeMounts/0
          ingress: {host: 'http://a'}               | /ingress/host
          enabled: false                            | set paused=true
          master: {sidecars: [{name: a}]}           | /master/sidecars/0
          master: {initContainers: [{name: restore, image: a}]} | master.initContainers: the chart has a container
          secondaries: {sidecars: [{name: a, image: a, ports: [{containerPort: 8080}]}]} | secondaries.sidecars: the node has the port
          master: {sidecars: [{name: a, image: a, ports: [{name: http, containerPort: 80}]}]} | master.sidecars: the node has the port
          secondaries: {annotations: {replog.io/paused-replicas: '1'}} | invalid propertyName
          extraDeploy: [{kind: ConfigMap}]          | /extraDeploy/0
          service: {nodePort: 70000}                | /service/nodePort
          service: {loadBalancerSourceRanges: [office]} | /service/loadBalancerSourceRanges/0
          {service: {type: NodePort, loadBalancerSourceRanges: [10.0.0.0/8]}, security: {enabled: true}} | a NodePort admits every address
          commonLabels: {app.kubernetes.io/name: a} | invalid propertyName
          """)
  void anInvalidValueIsRejectedWithItsName(String values, String named, @TempDir Path directory)
      throws IOException {
    Path file = Files.writeString(directory.resolve("values.yaml"), values, UTF_8);
    assertThatThrownBy(() -> Chart.objects(file)).hasMessageContaining(named);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ipBlock: {cidr: 10.0.0.0/8}",
        "ipBlock: {cidr: 10.1.0.0/20}",
        "namespaceSelector: {matchExpressions: [{key: team, operator: In, values: [a]}]}",
        "namespaceSelector: {matchExpressions: [{key: team, operator: Exists}]}"
      })
  void aParticularPeerNeedsNoTokens(String peer, @TempDir Path directory) throws IOException {
    String values = "networkPolicy: {clients: [{%s}]}".formatted(peer);
    Path file = Files.writeString(directory.resolve("values.yaml"), values, UTF_8);
    assertThat(Chart.objects(file)).isNotEmpty();
  }

  @Test
  void theSchemaContainsExactlyTheChartsValues() throws IOException {
    List<String> unequal = new ArrayList<>();
    compare("", yaml("values.yaml"), yaml("values.schema.json"), unequal);
    assertThat(unequal).isEmpty();
  }

  /** Compares the members of a mapping with those in the schema, if the schema names any. */
  private static void compare(String path, Manifest values, Manifest schema, List<String> unequal) {
    if (!schema.has("properties")) {
      return;
    }
    if (!"false".equals(schema.text("additionalProperties"))) {
      unequal.add(path + ": takes any member");
    }
    Map<String, Object> known = schema.part("properties").fields();
    for (String name : known.keySet()) {
      if (values.fields().containsKey(name)) {
        compare(
            path + "." + name, values.part(name), schema.part("properties").part(name), unequal);
      } else if (!OF_A_PARENT.contains(path + "." + name)) {
        unequal.add(path + "." + name + ": no default");
      }
    }
    values.fields().keySet().stream()
        .filter(name -> !known.containsKey(name))
        .forEach(name -> unequal.add(path + "." + name + ": not in the schema"));
  }

  private static Manifest yaml(String file) throws IOException {
    Map<String, Object> fields = new Yaml().load(Files.readString(Chart.HOME.resolve(file), UTF_8));
    return new Manifest(fields);
  }

  @ParameterizedTest
  @CsvSource({"master, 144Mi", "secondaries, 128Mi"})
  void aMemoryLimitThatOnlyCausesAWarningIsAccepted(String role, String limit) {
    assertThat(
            Chart.text(
                Map.of(
                    role + ".resources.requests.memory",
                    "64Mi",
                    role + ".resources.limits.memory",
                    limit)))
        .contains("memory: " + limit);
  }
}
