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
  # `helm test` also take `limits.cpu`. The chart refuses a memory limit below 128Mi, which even an idle secondary
  # needs. A command under `kubectl exec` is a second JVM in the container. It uses the memory beside the node's heap,
  # and does not start if less than 64 MiB are left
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
    # `master.autoscaling` instead. Requires a metrics server. It moves at the pace of the masters' autoscaler, and
    # `helm upgrade` keeps its number
    enabled: false
    # -- Minimum number of secondaries
    minReplicas: 2
    # -- Maximum number of secondaries. With `antiAffinity: perRole` or `hard`, keep it at or below the number of
    # Kubernetes nodes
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
  # -- Further containers of each secondary's pod. With `security.podTokens`, they and a port-forward need a token. The
  # chart passes them on unchanged, so give them the resources and the security context that your namespace demands.
  # Give each a request for `cpu`, or an autoscaler with a percentage stops scaling. A sidecar that is not ready takes
  # its pod out of the Services. Sidecars share the secondary's NetworkPolicy, so add a policy for their connections.
  # `kubectl exec` and `kubectl logs` still choose the node's container, `replog`, which has the port 8080 and the port
  # name `http`
  sidecars: []
  # -- Init containers of each secondary's pod. One with `restartPolicy: Always` counts as a sidecar
  initContainers: []

master:
  # -- Number of master pods. One becomes the active master, the others are standbys. A single master stores its log on
  # a PersistentVolumeClaim; with 2 or more masters each has a disk that ends with its pod
  replicaCount: 1
  # -- Artificial latency before the master assigns a sequence to an append, in ms. For experiments
  delayMs: 0
  autoscaling:
    # -- Let a HorizontalPodAutoscaler add standbys for more clients. Its minimum is `master.replicaCount`, which must
    # be 2 or more. Requires a metrics server. It adds a standby after two minutes above the target, and at most one in
    # two minutes, so the warm-up of a new JVM adds no pod. After ten minutes below the target, it removes one standby a
    # minute. Kubernetes spares the active master, unless `rbac.podStatus` is false. `helm upgrade` keeps the
    # autoscaler's number. A pause or a recovery removes the autoscaler, and the release then resumes with
    # `master.replicaCount`
    enabled: false
    # -- Maximum number of masters, at most 9. A quota needs room for these pods and their volumes, and for one more in
    # an upgrade
    maxReplicas: 6
    # -- Target for the average CPU use of a master's pod. It must be more than 10 % below a limit for `cpu`
    targetCPU: 600m
  # -- Time for a new master's pod to become ready, in s. It may have to repair or copy the whole log. After this time,
  # Kubernetes reports the rollout as failed, but lets the pod go on. With compaction, a standby is ready before it has
  # fetched all kept files only under two conditions. First, the secondaries with all files are a majority of the copies
  # without the master: two of two, three of three, or three of four. Second, the files and the reserve for deletions
  # fit the standby's disk and the pod's limit for `ephemeral-storage`. On an emptyDir they must also leave 15 % of the
  # machine's disk free, because the kubelet may evict pods below that; `replog status` warns below 20 %
  progressDeadlineSeconds: 14400
  persistence:
    # -- Store the log of a single master on a PersistentVolumeClaim. `false`: use a disk that ends with the pod
    enabled: true
  ephemeralVolume:
    # -- Make a master's disk that ends with its pod a generic ephemeral volume, with the size, class and annotations of
    # `persistence`. `false`: an emptyDir, which counts against the pod's limit for `ephemeral-storage`. Without such a
    # limit, the warnings of a full disk take the machine's allocatable `ephemeral-storage` for it. The volume's
    # PersistentVolumeClaim has the name `POD-data`
    enabled: false
  # -- Resource requests and limits of a master. Its Java heap grows with the memory limit. The chart refuses a memory
  # limit below 144Mi, which even an idle master needs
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
  # -- Further containers of each master's pod. With `security.podTokens`, they and a port-forward need a token. They
  # share the master's rights. The notes on `secondaries.sidecars` apply too, except those on the autoscaler and the
  # NetworkPolicy
  sidecars: []
  # -- Init containers of each master's pod. They run before a restore. One with `restartPolicy: Always` counts as a
  # sidecar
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
# `master.autoscaling`, the masters spread evenly instead, and may share a node. `none`: no rule. Before you choose
# `perRole` or `hard` in a running release, check that no node has the local disks of two secondaries. One of them would
# stay pending until you delete its PersistentVolumeClaim and pod. With these two values, an upgrade may first stop a
# third of the masters, rounded down, to free a node. Masters that spread evenly never all share one node, and turning
# `master.autoscaling` on or off replaces their pods
antiAffinity: soft
# -- Affinity of all pods. Replaces the rule of `antiAffinity`
affinity: {}

persistence:
  # -- Size of each PersistentVolumeClaim
  size: 1Gi
  # -- StorageClass of the PersistentVolumeClaims. Empty: the default StorageClass. After a misspelled class, the chart
  # refuses the right one until you have deleted the `Pending` claims. If the masters have an emptyDir, it makes this
  # check only in an upgrade, so delete these claims yourself before you install again
  storageClassName: ""
  # -- Annotations of the PersistentVolumeClaims
  annotations: {}
  retention:
    # -- `Retain` or `Delete` the PersistentVolumeClaims when the release is uninstalled
    whenDeleted: Retain
    # -- `Retain` or `Delete` the PersistentVolumeClaim of a secondary that is removed by scaling down. A pod that
    # returns to a retained claim gets only what it has missed, or the whole log if the master has trimmed these
    # entries. With `Delete`, `helm upgrade` refuses to remove half of the secondaries or more while a master fetches
    # kept files, or while a master's pod is absent, unready or terminating. `paused` deletes no claim
    whenScaled: Retain

# -- Stop all pods and scheduled jobs, remove the autoscalers and the alerts, and keep every PersistentVolumeClaim.
# `false` resumes with at least as many secondaries as ran. **Under Argo CD and `helm template`, the chart cannot check
# that a secondary has a copy of the log**, and your values alone decide that number: see "Argo CD and `helm template`"
# in docs/operate/kubernetes.md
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
  # not that of its Service. Empty: every TCP port at any address. The chart does not limit the masters' egress. The
  # rules must also allow your proxy if you have one, and the service that issues the credentials. Test them by reading
  # a trimmed entry through the Service `replog-read`. Working uploads prove nothing, because only the masters upload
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
  # wait for ever. Empty: `10m`. The limit also applies to a new secondary that has no vote yet, and to one that has
  # lost its disk. A master that restarts or takes over begins to count anew. Appends with `w=all` and erasures still
  # wait for every secondary, and compaction always needs a majority of the nodes
  absentAfter: ""

compaction:
  # -- Compaction frees the disk space of deleted streams. Null: it begins with the first stream. `true` begins it at
  # once, also in a log of plain messages, and `false` holds or pauses it. With compaction, a new master copies about 4
  # segments before it is ready, and more with a long deduplication window, with many streams, or after a burst of
  # writes. So `true` shortens that copy for a large log of messages, but entries of compaction take some sequences.
  # `false` undoes nothing: nodes still serve and repair their kept files, retention and `trim` still work, and streams
  # keep their caps. A running erasure then waits, and new caps, cuts and erasures get 409. Compaction can begin in a
  # cluster that has reached its reserve for deletions. But if a disk has no reserve left, enlarge that disk first
  enabled: null

streams:
  # -- While the table of streams is over three quarters full, the master forgets the keys and producers that have been
  # idle for this long: `10m`, from `1s` to `1h`. Empty: `never`. The last quarter of the table must hold the producers
  # and keys that arrive in 10 minutes, or within this age if it is longer
  producerAge: ""

log:
  # -- What each node logs about up to ten appends a second: `steps`, `text` to add the beginning of the message, or
  # `"off"`. Empty: `steps`
  appends: ""
  # -- Lowest level of the log output: `error`, `warn`, `info` or `debug`. Empty: `info`
  level: ""

erase:
  # -- Cron schedule of a job that runs `replog erase`: `0 3 * * 0`. With `auth.existingSecret`, `client-token` needs
  # the role `operate`. Empty: no job. The job's pod mounts only `client-token` and, with TLS, the nodes' CA
  # certificate. The alert `ReplogScheduledErasureMissed` fires when no erasure has finished for the period of the
  # schedule, plus `waitSeconds`, plus an hour. The chart rounds the period up to a day, a week, a month or a year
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
  # -- Without `enabled`, require a token from other pods, but no TLS. `kubectl exec` needs no token, and a port-forward
  # needs one only to a pod with sidecars. Has no effect with `allowAnonymous`, or without `nodes`. Under gVisor and
  # Kata Containers, a port-forward always needs one. A request with a token always has that token's role
  podTokens: true
  # -- Nodes authenticate each other by mutual TLS. The shared secret is in the Secret of `auth`
  nodes: true
  # -- Let all clients, also those outside the namespace, read, append and change the cluster without a token. Without
  # `enabled`, an Ingress, an HTTPRoute, a LoadBalancer and a NodePort need this value
  allowAnonymous: false

auth:
  # -- Generate the Secret `replog-security`. `false`: you create it, with the keys of `existingSecret`, and `security`
  # alone says who needs a token. Set it for Argo CD and `helm template`, which would generate new tokens each time
  createSecret: true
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
  # -- Let cert-manager create and renew such a Secret. Requires cert-manager. Its CA keeps its key over renewals and
  # installations. To replace the CA, first delete the Secret `replog-ca`, and wait until cert-manager has created it
  # again. Then delete the Secret `replog-node`; nodes reject each other until all pods have the new files. Finally give
  # the clients the new `ca.crt`. No test runs these steps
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
  # -- Annotations of the Ingress. If an intermediate CA has issued the nodes' certificates, give ingress-nginx the root
  # above that CA. It then trusts every certificate that has the Service's name and descends from that root, not only
  # those of the nodes
  annotations: {}

httpRoute:
  # -- Gateways for an HTTPRoute to the masters: `[{name: public, namespace: gateways, sectionName: https}]`. Requires
  # the Gateway API. Empty: no HTTPRoute
  parentRefs: []
  # -- Host names. Empty: all hosts of the gateways
  hostnames: []
  # -- The gateway's time limit for a request. `0s` is no limit, so that live reads stay open. Empty: the gateway's
  # default, for GKE and for a Gateway API before 1.2. On GKE, also raise Google's limit of 30 s with `timeoutSec` in a
  # GCPBackendPolicy for the Service `replog`, and set `REPLOG_LIMITS_IDLE` to `620s` in `extraEnv`
  timeout: 0s

# -- Additional environment variables of all pods: `[{name: REPLOG_HEARTBEAT, value: 500ms}]`, also with `valueFrom`. A
# node cannot use the image's class cache, and so starts more slowly, if `REPLOG_JAVA_OPTS` adds Flight Recorder, JMX, a
# Java agent, a further `--add-opens`, ZGC or other object headers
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
  # until the new one has started. Clients must then retry refused connections, because the Service leads to the new pod
  # before that pod listens. The same holds with the chart's Ingress, HTTPRoute or LoadBalancer. Without any of these,
  # the old pod relays new connections to the pod that replaces it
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
  # -- Create the Role of the masters. Secondaries do not need one. Masters may list and watch `endpoints`, to find the
  # secondaries, and get the release's StatefulSet, to know their number. They may create `events` and `configmaps`, but
  # get and update only two ConfigMaps: `replog-cluster`, with the cluster's id, its seats and a backfill, and with TLS
  # `replog-trust`. `podStatus` adds one right. While the hook for Helm 4 runs, it may get and patch the release's
  # StatefulSet and Deployment, to undo `kubectl scale`. The secondaries and the test pod have no token of a
  # ServiceAccount
  create: true
  # -- With standbys, let the masters patch the status of the namespace's pods, to label the active master, to spare it
  # in a scale-down, and to take a dead node out of its Service at once. `false`: no label, and Kubernetes takes a dead
  # node out after about 50 s
  podStatus: true

networkPolicy:
  # -- Create NetworkPolicies. They do not affect port-forwards and probes, which come from the Kubernetes node
  enabled: true
  # -- Peers (NetworkPolicy) that may connect to the masters. Empty: every pod of the namespace; with `security.enabled`
  # or `security.allowAnonymous`, everybody. Without one of these two values, the chart rejects peers that admit almost
  # everybody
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

# -- Omit `runAsUser`, `runAsGroup` and `fsGroup`, which OpenShift assigns. The secondaries' NetworkPolicy allows DNS on
# OpenShift's port 5353
openShift: false
# -- Security context of all pods. Set a field to `null` to omit it. Choose the user id at the installation: a node's
# files belong to the user who wrote them
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault

# -- Replaces the chart's name in the names of all objects. All charts of a release share the label
# `app.kubernetes.io/instance`, so the manual's commands also select `app.kubernetes.io/name=replog`. With this value or
# an alias, use that name instead
nameOverride: ""
# -- Replaces the release and chart name in the names of all objects. The chart cuts either prefix to 40 characters. By
# default the prefix is `RELEASE-replog`, or the release's name alone if that contains `replog`, or `replog-RELEASE` if
# it has only digits. Set this value at the installation if two long names collide in one namespace, or if Kubernetes
# rejects a Service because its name begins with a digit. **Never change the prefix later**: the release would begin a
# new log on new PersistentVolumeClaims
fullnameOverride: ""

# -- Labels of all objects, also of the pods
commonLabels: {}
# -- Labels of all pods
podLabels: {}
# -- PriorityClass of all pods
priorityClassName: ""
# -- Topology spread constraints of the pods. Empty: spread over zones if possible. If yours require a spread by host
# name, the chart's spread of autoscaled masters becomes a preference, so give yours `minDomains: 2`
topologySpreadConstraints: []

# ChartFilesTest generates the table in README.md from the comments that begin with "--", with their following lines.
