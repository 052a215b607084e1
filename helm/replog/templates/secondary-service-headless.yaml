# Gives each secondary a DNS name, also before it is ready: the master must reach it to replicate the
# log, and a secondary is ready only when it has caught up.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "replog.headless" . }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "replog.labels" . | nindent 4 }}
    app.kubernetes.io/component: secondary
    replog.io/scrape: "true"
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "replog.selectorLabels" . | nindent 4 }}
    app.kubernetes.io/component: secondary
  ports:
    - name: http
      port: 8080
      targetPort: http
