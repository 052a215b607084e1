# Made from helm/replog; write it again with:
#   mvn -q -Dtest=ChartFilesTest -Dchart.files=write test
# The disk of the master. Deleting this file deletes the master's log.
---
# Source: replog/templates/master-persistentvolumeclaim.yaml
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: replog-master
  namespace: replog
  labels:
    helm.sh/chart: replog-0.14.0
    app.kubernetes.io/name: replog
    app.kubernetes.io/instance: replog
    app.kubernetes.io/version: "0.14.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: replog
    app.kubernetes.io/component: master
  annotations:
    helm.sh/resource-policy: keep
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests:
      storage: 1Gi
