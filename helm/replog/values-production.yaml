# On three or more machines, appends go on when any one of them is drained or dies. See docs/operate/kubernetes.md.
# The log only grows until you set retention.bytes or retention.age.
master:
  replicaCount: 2
# A takeover needs two secondaries, also if one was lost together with the active master.
secondaries:
  replicaCount: 3
antiAffinity: perRole
writeConcern:
  default: majority
# Clients need a token and TLS.
security:
  enabled: true
# The nodes log no line for a single append.
log:
  appends: "off"
