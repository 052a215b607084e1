# An HPA adds standbys, which may share a machine.
master:
  replicaCount: 2
  autoscaling:
    enabled: true
antiAffinity: perRole
writeConcern:
  default: majority
