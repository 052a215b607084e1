# The release is reached from outside, and its pods get more than the chart knows.
ingress:
  enabled: true
  className: nginx
  host: log.example.com
  tlsSecret: log-certificate
  annotations:
    nginx.ingress.kubernetes.io/proxy-buffering: "off"
http:
  hosts: [log.internal]
commonLabels:
  team: log
persistence:
  annotations:
    example.com/backup: daily
affinity:
  nodeAffinity:
    preferredDuringSchedulingIgnoredDuringExecution:
      - weight: 1
        preference:
          matchExpressions:
            - {key: disk, operator: In, values: [fast]}
extraEnv:
  - name: REPLOG_JAVA_OPTS
    valueFrom:
      configMapKeyRef: {name: java, key: options, optional: true}
extraVolumes:
  - name: profiles
    emptyDir: {}
extraVolumeMounts:
  - name: profiles
    mountPath: /profiles
security:
  allowAnonymous: true
