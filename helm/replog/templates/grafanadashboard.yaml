{{- with .Values.metrics.grafanaDashboard }}
{{- if .enabled }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "replog.fullname" $ }}-dashboard
  namespace: {{ $.Release.Namespace | toYaml }}
  labels:
    {{- include "replog.labels" $ | nindent 4 }}
    app.kubernetes.io/component: monitoring
    {{- with .labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
data:
  replog.json: |-
    {{- $.Files.Get "files/grafana-dashboard.json" | nindent 4 }}
{{- end }}
{{- end }}
