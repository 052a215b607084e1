# The counts and the delays come first: each of the sections `secondaries` and `master` begins with them. For example:
#   --set secondaries.replicaCount=3 --set 'secondaries.delaysMs={0,0,2000}'
#   --set master.replicaCount=2,master.delayMs=50

secondaries:
  # -- Number of secondaries. Each has its own PersistentVolumeClaim
  replicaCount: 2
  # -- Artificial latency before a secondary stores received entries, in ms. One number for all secondaries, or a list
  # by pod ordinal (0 for pods that are not in the list). For experiments
  delaysMs: []
  # -- Resource requests and limits of a secondary. Its Java heap grows with the memory limit. The erasure, the hook and
  # `helm test` also take `limits.cpu`
  resources:
    requests:
      cpu: 100m
      memory: 256Mi
    limits:
      memory: 1Gi
  podDisruptionBudget:
    # -- Create a PodDisruptionBudget that allows one unavailable secondary
    enabled: true
  autoscaling:
    # -- Let a HorizontalPodAutoscaler set the number of secondaries, and so change the quorum. For more clients, use
    # `master.autoscaling` instead. Requires a metrics server
    enabled: false
    # -- Minimum number of secondaries
    minReplicas: 2
    # -- Maximum number of secondaries
    maxReplicas: 6
    # -- Target for the average CPU utilization, in % of the CPU request. Empty: 80 %, but at least `600m`
    targetCPUUtilizationPercentage: ""
  # -- Annotations of the pods
  podAnnotations: {}
  # -- Node selector of the secondary pods
  nodeSelector: {}
  # -- Tolerations of the secondary pods, and of the pods of jobs, hooks and `helm test`
  tolerations: []
  # -- Annotations of the StatefulSet
  annotations: {}
  # -- Further containers of each secondary's pod
  sidecars: []
  # -- Init containers of each secondary's pod
  initContainers: []

master:
  # -- Number of master pods. One becomes the active master, the others are standbys. A single master stores its log on
  # a PersistentVolumeClaim; with 2 or more masters each has a disk that ends with its pod
  replicaCount: 1
  # -- Artificial latency before the master assigns a sequence to an append, in ms. For experiments
  delayMs: 0
  autoscaling:
    # -- Let a HorizontalPodAutoscaler add standbys for more clients. Its minimum is `master.replicaCount`, which must
    # be 2 or more. Requires a metrics server
    enabled: false
    # -- Maximum number of masters, at most 9
    maxReplicas: 6
    # -- Target for the average CPU use of a master's pod
    targetCPU: 600m
  # -- Time for a new master's pod to become ready, in s. It may have to repair or copy the whole log. After this time,
  # Kubernetes reports the rollout as failed, but lets the pod go on
  progressDeadlineSeconds: 14400
  persistence:
    # -- Store the log of a single master on a PersistentVolumeClaim. `false`: use a disk that ends with the pod
    enabled: true
  ephemeralVolume:
    # -- Make a master's disk that ends with its pod a generic ephemeral volume, with the size, class and annotations of
    # `persistence`. `false`: an emptyDir, which counts against the pod's limit for `ephemeral-storage`
    enabled: false
  # -- Resource requests and limits of a master. Its Java heap grows with the memory limit
  resources:
    requests:
      cpu: 100m
      memory: 256Mi
    limits:
      memory: 1Gi
  podDisruptionBudget:
    # -- Create a PodDisruptionBudget that allows one unavailable master
    enabled: true
  # -- Annotations of the pods
  podAnnotations: {}
  # -- Node selector of the master pods
  nodeSelector: {}
  # -- Tolerations of the master pods
  tolerations: []
  # -- Annotations of the Deployment
  annotations: {}
  # -- Further containers of each master's pod
  sidecars: []
  # -- Init containers of each master's pod. They run before a restore
  initContainers: []

image:
  # -- Image repository, without tag
  repository: replog
  # -- Image tag. Empty: the chart's `appVersion`
  tag: ""
  # -- Image digest (`sha256:...`). Overrides the tag
  digest: ""
  # -- Image pull policy
  pullPolicy: IfNotPresent
  # -- Pull secrets for a private registry: `[{name: ...}]`
  pullSecrets: []

# -- Anti-affinity between the pods. `soft`: prefer different Kubernetes nodes. `hard`: require different nodes, else
# the pod stays pending. `perRole`: require different nodes among the masters and among the secondaries; with
# `master.autoscaling`, the masters spread evenly instead, and may share a node. `none`: no rule
antiAffinity: soft
# -- Affinity of all pods. Replaces the rule of `antiAffinity`
affinity: {}

persistence:
  # -- Size of each PersistentVolumeClaim
  size: 1Gi
  # -- StorageClass of the PersistentVolumeClaims. Empty: the default StorageClass
  storageClassName: ""
  # -- Annotations of the PersistentVolumeClaims
  annotations: {}
  retention:
    # -- `Retain` or `Delete` the PersistentVolumeClaims when the release is uninstalled
    whenDeleted: Retain
    # -- `Retain` or `Delete` the PersistentVolumeClaim of a secondary that is removed by scaling down
    whenScaled: Retain

# -- Stop all pods and scheduled jobs, remove the autoscalers and the alerts, and keep every PersistentVolumeClaim.
# `false` resumes with at least as many secondaries as ran. **Under Argo CD and `helm template`, nothing refuses a pause
# that loses the only copy of the log**, and your values alone decide that number: see "Argo CD and `helm template`" in
# docs/operate/kubernetes.md
paused: false

archive:
  # -- Where the active master archives the log: `s3://BUCKET/PREFIX`. Empty: no archive. `none`: turn an archive off,
  # so that retention no longer waits for it
  url: ""
  # -- The nodes read the archive, and change no object. They then trim, compact and erase nothing. For a restore drill
  readOnly: false
  # -- URL of an S3 server other than Amazon's
  endpoint: ""
  # -- Region of the bucket. Empty: `us-east-1`
  region: ""
  # -- `virtual` for an S3 server that needs the bucket in the host name, or `path`. Empty: `path` with an `endpoint`,
  # else `virtual`
  addressingStyle: ""
  # -- Name of an existing ConfigMap whose `ca.crt` has the private certificate authority (CA) of the S3 server
  caConfigMap: ""
  # -- Name of an existing Secret with `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY`. Empty: a web identity
  # (`serviceAccount.annotations`)
  existingSecret: ""
  # -- Egress rules (NetworkPolicy) with which the secondaries reach the S3 server. Name the port of that server's pods,
  # not that of its Service. Empty: every TCP port at any address. The chart does not limit the masters' egress
  egress: []
  verify:
    # -- Schedule of a CronJob that runs `replog archive verify` if `archive.url` names an archive: `0 3 * * 0`. Empty:
    # no CronJob
    schedule: ""
    # -- Check only the newest part: `5GiB`. Empty: download and check the whole log
    newest: ""
    # -- The id of the cluster to check, if the archive has several
    cluster: ""
    # -- The era to check, if the archive has competing ones
    era: ""
    # -- The job fails after this time, also if its pod never starts
    deadlineSeconds: 86400
    # -- Resource requests and limits of the job
    resources:
      requests:
        cpu: 100m
        memory: 256Mi
      limits:
        memory: 512Mi

retention:
  # -- The master trims the oldest segments as long as at least this much log remains: `10GiB`. Without an archive,
  # trimmed entries are gone. Empty: no trimming by size
  bytes: ""
  # -- The master trims segments that are this much older than the newest entry: `7d`. Empty: no trimming by age
  age: ""
  # -- How long retention and compaction wait for a secondary that is down or makes no progress: `1h`, or `never` to
  # wait for ever. Empty: `10m`
  absentAfter: ""

compaction:
  # -- Compaction frees the disk space of deleted streams. Null: it begins with the first stream. `true` begins it at
  # once, also in a log of plain messages, and `false` holds or pauses it
  enabled: null

streams:
  # -- While the table of streams is over three quarters full, the master forgets the keys and producers that have been
  # idle for this long: `10m`, from `1s` to `1h`. Empty: `never`
  producerAge: ""

log:
  # -- What each node logs about up to ten appends a second: `steps`, `text` to add the beginning of the message, or
  # `"off"`. Empty: `steps`
  appends: ""
  # -- Lowest level of the log output: `error`, `warn`, `info` or `debug`. Empty: `info`
  level: ""

erase:
  # -- Cron schedule of a job that runs `replog erase`: `0 3 * * 0`. With
  # `auth.existingSecret`, `client-token` needs the role `operate`. Empty: no job
  schedule: ""
  # -- Agree that each erasure deletes the earlier restore points of the archive. Required with an archive
  giveUpHistory: false
  # -- Time limit for the erasure, in s. The job fails after it
  waitSeconds: 108000

restore:
  # -- Archive from which a new Helm release with one master takes its log, with the endpoint and credentials of
  # `archive`. Entries that the archive lacks are lost. Has no effect once the cluster exists
  url: ""
  # -- Last sequence to restore. Empty: all
  toSequence: ""
  # -- Last time to restore: `2026-01-01T00:00:00Z`. Empty: all
  toTime: ""
  # -- Put only the newest part on the disks: `5GiB`. Empty: the whole log
  newest: ""
  # -- Cluster id, if the archive has several
  cluster: ""
  # -- Era. Empty: the newest
  era: ""

recover:
  # -- Number of the secondary from whose PersistentVolumeClaim you recover the log: `2`. The release then runs no
  # master, and that pod waits for `replog recover` ("Recover from a secondary's claim" in docs/operate/recovery.md).
  # Empty: no recovery
  from: ""

writeConcern:
  # -- Write concern of an append without `w`: `all`, `majority` or a number of copies. **With `all` an append waits
  # while any pod is down**
  default: all
  # -- `true`: a copy counts when it is fsynced. `false`: a copy counts when it is written, and the power cut of one
  # machine (a Kubernetes node) can lose an append with `w=majority`
  journal: true

quorumAppend:
  # -- Reject appends while the master has no quorum. With `false` the master accepts them, and they may be lost
  enabled: true

faults:
  # -- Enable `/faults`, which makes a pod slow, failing or partitioned, for experiments. Never enable it in production
  enabled: false

http:
  # -- Host names by which clients reach the release, such as that of a load balancer. The chart adds the names of its
  # Ingress, HTTPRoute and Services, but not the short form `SERVICE.NAMESPACE`, which can be a public domain. The pods
  # reject requests for other hosts. Empty: the pods accept every host name, except through a port-forward
  hosts: []
  # -- Origins of web pages that may use the API from a browser (CORS): `[https://app.example]`
  origins: []

security:
  # -- Require a token and TLS from all clients, also through a port-forward. The notes of the release
  # (`helm get notes`) show how a client gets the token and the CA certificate
  enabled: false
  # -- Without `enabled`, require a token from other pods, but no TLS. A port-forward and `kubectl exec` need no token.
  # Has no effect with `allowAnonymous`, or without `nodes`
  podTokens: true
  # -- Nodes authenticate each other by mutual TLS. The chart generates the shared secret. `helm template` generates a
  # new secret each time: use `auth.existingSecret` there, or `false` for experiments
  nodes: true
  # -- Let all clients, also those outside the namespace, read, append and change the cluster without a token. Without
  # `enabled`, an Ingress, an HTTPRoute, a LoadBalancer and a NodePort need this value
  allowAnonymous: false

auth:
  # -- Name of an existing Secret that replaces the generated one. Keys: `tokens` (lines of `NAME ROLE TOKEN`),
  # `cluster-secret` (at least 32 characters), `client-token` (one of the tokens, for `helm test` and `kubectl exec`)
  # and, with a ServiceMonitor, `metrics-token` (a token with the role `metrics`). Implies `security.enabled`
  existingSecret: ""
  # -- Name of an existing Secret whose key `jwt-secret` has the secret with which your application signs read tokens
  # for its users. Requires `security.enabled` or `auth.existingSecret`
  jwtSecret: ""
  # -- Serve `/prometheus` without a token
  openMetrics: false

tls:
  # -- Name of an existing Secret with `tls.crt`, `tls.key` and `ca.crt`. Empty: the nodes issue their own certificates.
  # Use a certificate authority (CA) for this cluster only, because everybody with a certificate from that CA can act as
  # a node. The certificate must allow server and client authentication and contain the names of the Services
  existingSecret: ""
  # -- Name of an existing Secret whose `ca.crt` replaces that of `tls.existingSecret`. Needed if an intermediate CA
  # issues the nodes' certificate and that `ca.crt` is its root, with which no node starts. Do not name a Secret that
  # also has the key of the CA
  caSecret: ""
  # -- Let cert-manager create and renew such a Secret. Requires cert-manager
  certManager: false

evidence:
  # -- Name of an existing Secret with the private key of every node, created by `replog keygen`: `master-0.key`,
  # `secondary-0.key`, ... Each pod gets only its own key. Requires `ringConfigMap`, a single master and no autoscaling.
  # Empty: nodes sign nothing
  existingSecret: ""
  # -- Name of an existing ConfigMap with the public key of every node, one key `NODE.pub` each. It must never change
  ringConfigMap: ""

ingress:
  # -- Create an Ingress to the masters. If clients must use TLS, the pods do too: tell the controller to use TLS and to
  # verify the pods ("Reach it from outside" in docs/operate/kubernetes.md)
  enabled: false
  # -- IngressClass. Empty: the default class
  className: ""
  # -- Host name. Empty: all hosts
  host: ""
  # -- Name of an existing Secret with the certificate for `host`. Empty: the controller's default certificate with
  # `security.enabled`, else no TLS
  tlsSecret: ""
  # -- Annotations of the Ingress
  annotations: {}

httpRoute:
  # -- Gateways for an HTTPRoute to the masters: `[{name: public, namespace: gateways, sectionName: https}]`. Requires
  # the Gateway API. Empty: no HTTPRoute
  parentRefs: []
  # -- Host names. Empty: all hosts of the gateways
  hostnames: []
  # -- The gateway's time limit for a request. `0s` is no limit, so that live reads stay open. Empty: the gateway's
  # default, for GKE and for a Gateway API before 1.2
  timeout: 0s

# -- Additional environment variables of all pods: `[{name: REPLOG_HEARTBEAT, value: 500ms}]`, also with `valueFrom`
extraEnv: []
# -- Additional volumes of all pods
extraVolumes: []
# -- Where the pods mount these volumes: `[{name: ..., mountPath: ...}]`
extraVolumeMounts: []
# -- Further objects of the release, each a mapping or a text. Helm renders them as templates: `{{ .Release.Name }}`
extraDeploy: []

service:
  # -- Type of the Service for clients, which routes to the masters
  type: ClusterIP
  # -- For a NodePort or a LoadBalancer. `Local` keeps the clients' addresses, and only Kubernetes nodes with a master
  # accept connections. With `Cluster`, one client's flood can fail other clients and the probes
  externalTrafficPolicy: Local
  # -- Set it if an Ingress or route of your own leads to a single master, so that the proxy keeps using the old pod
  # until the new one has started
  behindProxy: false
  # -- Port of this Service and of the Service for reads
  port: 8080
  # -- For a NodePort or a LoadBalancer: the port on the Kubernetes nodes. Empty: Kubernetes chooses one
  nodePort: ""
  # -- For a LoadBalancer: the clients that it admits, `[203.0.113.0/24]`. Empty: all
  loadBalancerSourceRanges: []
  # -- Annotations of this Service
  annotations: {}

serviceAccount:
  # -- Create the ServiceAccounts, one for masters and one for secondaries
  create: true
  # -- Name of the masters' ServiceAccount. Empty: derived from the release name. Required if `create` is false
  name: ""
  # -- Annotations of both ServiceAccounts, such as `eks.amazonaws.com/role-arn` for a web identity that may use the
  # archive
  annotations: {}

rbac:
  # -- Create the Role of the masters. Secondaries do not need one
  create: true
  # -- With standbys, let the masters patch the status of the namespace's pods, to label the active master, to spare it
  # in a scale-down, and to take a dead node out of its Service at once. `false`: no label, and Kubernetes takes a dead
  # node out after about 50 s
  podStatus: true

networkPolicy:
  # -- Create NetworkPolicies. They do not affect port-forwards and probes, which come from the Kubernetes node
  enabled: true
  # -- Peers (NetworkPolicy) that may connect to the masters. Empty: every pod of the namespace; with
  # `security.enabled` or `security.allowAnonymous`, everybody
  clients: []
  # -- Peers (NetworkPolicy) that may connect to the secondaries, in addition to the pods of the release. Default: every
  # pod in the namespace
  readers:
    - podSelector: {}

metrics:
  serviceMonitor:
    # -- Create a ServiceMonitor, with which the Prometheus operator scrapes `/prometheus` of every pod
    enabled: false
    # -- Scrape interval
    interval: 30s
    # -- Labels with which Prometheus selects the object
    labels: {}
  prometheusRule:
    # -- Create a PrometheusRule with the alerts
    enabled: false
    # -- Labels with which Prometheus selects the object
    labels: {}
    # -- URL of a directory in which `docs/` of replog can be browsed. With it, each alert has the annotation
    # `runbook_url`
    runbookBaseUrl: ""
  grafanaDashboard:
    # -- Create a ConfigMap with the Grafana dashboard
    enabled: false
    # -- Labels with which Grafana's sidecar selects the ConfigMap
    labels:
      grafana_dashboard: "1"

# -- Time limit for stopping a pod, in s. A secondary that is removed by scaling down leaves the cluster in this time
terminationGracePeriodSeconds: 60

startupProbe:
  # -- Time limit for checking and repairing the log when a pod starts, in s. Kubernetes restarts the pod after it
  failureThreshold: 10800

# -- Omit `runAsUser`, `runAsGroup` and `fsGroup`, which OpenShift assigns
openShift: false
# -- Security context of all pods. Set a field to `null` to omit it
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault

# -- Replaces the chart's name in the names of all objects
nameOverride: ""
# -- Replaces the release and chart name in the names of all objects. The chart cuts either prefix to 40 characters
fullnameOverride: ""

# -- Labels of all objects, also of the pods
commonLabels: {}
# -- Labels of all pods
podLabels: {}
# -- PriorityClass of all pods
priorityClassName: ""
# -- Topology spread constraints of the pods. Empty: spread over zones if possible
topologySpreadConstraints: []

# ChartFilesTest generates the table in README.md from the comments that begin with "--", with their following lines.
