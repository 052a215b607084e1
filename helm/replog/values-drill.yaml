# Turns the values of a release into those of a restore drill beside it. See "Drill" in docs/operate/backup.md.
# The copy reads older entries from the archive. It must not write there: later restores would find two histories.
archive:
  readOnly: true
  verify:
    schedule: ""
erase:
  schedule: ""
# An earlier restore may have left these in the release.
restore:
  toSequence: ""
  toTime: ""
  newest: ""
  cluster: ""
  era: ""
# The copy runs even if the release does not.
paused: false
recover:
  from: ""
# One master is enough.
master:
  replicaCount: 1
secondaries:
  replicaCount: 0
  autoscaling:
    enabled: false
writeConcern:
  default: all
persistence:
  retention:
    whenDeleted: Delete
# The copy has names and credentials of its own.
fullnameOverride: ""
serviceAccount:
  create: true
  name: ""
rbac:
  create: true
security:
  enabled: true
auth:
  existingSecret: ""
tls:
  existingSecret: ""
  caSecret: ""
  certManager: false
evidence:
  existingSecret: ""
  ringConfigMap: ""
# These objects belong to the original.
extraDeploy: []
# It gets no traffic, and raises no alerts.
service:
  type: ClusterIP
ingress:
  enabled: false
httpRoute:
  parentRefs: []
metrics:
  serviceMonitor:
    enabled: false
  prometheusRule:
    enabled: false
  grafanaDashboard:
    enabled: false
