# The chart's defaults in release 0.6.0, for ChartUpgradeTest. Never change them.
nameOverride: ""
fullnameOverride: ""
image:
  repository: replog
  tag: ""
  digest: ""
  pullPolicy: IfNotPresent
  pullSecrets: []
master:
  replicaCount: 1
  delayMs: 0
  persistence:
    enabled: true
  resources:
    requests:
      cpu: 100m
      memory: 256Mi
    limits:
      memory: 1Gi
  podDisruptionBudget:
    enabled: true
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
secondaries:
  replicaCount: 2
  delaysMs: []
  resources:
    requests:
      cpu: 100m
      memory: 256Mi
    limits:
      memory: 1Gi
  podDisruptionBudget:
    enabled: true
  autoscaling:
    enabled: false
    minReplicas: 2
    maxReplicas: 6
    targetCPUUtilizationPercentage: 80
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
antiAffinity: soft
affinity: {}
persistence:
  size: 1Gi
  storageClassName: ""
  annotations: {}
  retention:
    whenDeleted: Retain
    whenScaled: Retain
archive:
  url: ""
  readOnly: false
  endpoint: ""
  region: ""
  addressingStyle: ""
  caConfigMap: ""
  existingSecret: ""
  egress: []
  verify:
    schedule: ""
    newest: ""
    cluster: ""
    era: ""
    deadlineSeconds: 86400
    resources:
      requests:
        cpu: 100m
        memory: 256Mi
      limits:
        memory: 512Mi
retention:
  bytes: ""
  age: ""
  absentAfter: ""
compaction:
  enabled: false
messages:
  show: ""
log:
  appends: ""
  level: ""
erase:
  schedule: ""
  giveUpHistory: false
  waitSeconds: 108000
restore:
  url: ""
  toSequence: ""
  toTime: ""
  newest: ""
  cluster: ""
  era: ""
writeConcern:
  default: all
  journal: true
quorumAppend:
  enabled: true
faults:
  enabled: false
http:
  hosts: []
  origins: []
security:
  enabled: false
  nodes: true
  allowAnonymous: false
auth:
  existingSecret: ""
  jwtSecret: ""
  openMetrics: false
tls:
  existingSecret: ""
  caSecret: ""
  certManager: false
evidence:
  existingSecret: ""
  ringConfigMap: ""
ingress:
  enabled: false
  className: ""
  host: ""
  tlsSecret: ""
  annotations: {}
httpRoute:
  parentRefs: []
  hostnames: []
  timeout: 0s
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
service:
  type: ClusterIP
  externalTrafficPolicy: Local
  behindProxy: false
  port: 8080
  annotations: {}
serviceAccount:
  create: true
  name: ""
  annotations: {}
rbac:
  create: true
  podStatus: true
networkPolicy:
  enabled: true
  clients: []
  readers:
    - podSelector: {}
metrics:
  serviceMonitor:
    enabled: false
    interval: 30s
    labels: {}
  prometheusRule:
    enabled: false
    labels: {}
  grafanaDashboard:
    enabled: false
    labels:
      grafana_dashboard: "1"
terminationGracePeriodSeconds: 60
startupProbe:
  failureThreshold: 600
openShift: false
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
commonLabels: {}
podLabels: {}
priorityClassName: ""
topologySpreadConstraints: []
