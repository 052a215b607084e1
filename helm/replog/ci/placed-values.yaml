# Everything that says where pods run and what they are made of.
image:
  repository: registry.example.com/team/replog
  tag: 1.2.3
  digest: sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
  pullPolicy: Always
  pullSecrets:
    - name: registry
antiAffinity: hard
priorityClassName: high
podLabels:
  team: log
persistence:
  size: 10Gi
  storageClassName: fast
master:
  resources:
    requests: {cpu: 1, memory: 1Gi}
    limits: {cpu: 2, memory: 1Gi}
  nodeSelector: {disk: fast}
  tolerations:
    - {key: dedicated, operator: Equal, value: log, effect: NoSchedule}
  podAnnotations: {example.com/owner: log}
secondaries:
  replicaCount: 4
  nodeSelector: {disk: fast}
  tolerations:
    - {key: dedicated, operator: Exists}
  podAnnotations: {example.com/owner: log}
topologySpreadConstraints:
  - maxSkew: 1
    topologyKey: kubernetes.io/hostname
    whenUnsatisfiable: DoNotSchedule
service:
  type: LoadBalancer
  port: 80
  annotations: {example.com/internal: "true"}
serviceAccount:
  annotations: {example.com/role: log}
extraEnv:
  - name: REPLOG_HEARTBEAT
    value: 500ms
  - name: REPLOG_SEGMENT_SIZE
    value: 16MiB
terminationGracePeriodSeconds: 120
startupProbe:
  failureThreshold: 3600
networkPolicy:
  enabled: false
security:
  allowAnonymous: true
