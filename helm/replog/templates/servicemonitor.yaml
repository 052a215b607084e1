{{- with .Values.metrics.serviceMonitor }}
{{- if .enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "replog.fullname" $ | toYaml }}
  namespace: {{ $.Release.Namespace | toYaml }}
  labels:
    {{- include "replog.labels" $ | nindent 4 }}
    app.kubernetes.io/component: monitoring
    {{- with .labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  # excludes the Service for reads, which would add each secondary a second time
  selector:
    matchLabels:
      {{- include "replog.selectorLabels" $ | nindent 6 }}
      replog.io/scrape: "true"
  endpoints:
    - port: http
      path: /prometheus
      interval: {{ .interval }}
      {{- if include "replog.tls" $ }}
      scheme: https
      tlsConfig:
        {{- with include "replog.tlsSecret" $ }}
        ca:
          secret:
            name: {{ $.Values.tls.caSecret | default . | toYaml }}
            key: ca.crt
        # Prometheus connects to the pods' IP addresses; their certificate is valid for the Service's name
        serverName: {{ include "replog.fullname" $ | toYaml }}
        {{- else }}
        # the nodes issue their own certificates; their authority is published only once a master leads
        insecureSkipVerify: true
        {{- end }}
      {{- end }}
      {{- if and (include "replog.anyTokens" $) (not $.Values.auth.openMetrics) }}
      authorization:
        credentials:
          name: {{ include "replog.secret" $ | toYaml }}
          key: metrics-token
      {{- end }}
  targetLabels: [app.kubernetes.io/component]
{{- end }}
{{- end }}
