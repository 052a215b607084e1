# What skaffold dev adds to kind-values.yaml.
master:
  # Skaffold waits this long for a master that does not become ready
  progressDeadlineSeconds: 600
  # a master with a claim would wait for its successor when it stops
  persistence:
    enabled: false
  # the compiler runs in this pod
  resources:
    limits:
      memory: 2Gi
extraEnv:
  - name: REPLOG_HEAP
    value: 384m
extraVolumes:
  - name: scratch
    emptyDir: {}
extraVolumeMounts:
  - name: scratch
    mountPath: /scratch
