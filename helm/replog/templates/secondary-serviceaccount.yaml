{{- if .Values.serviceAccount.create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "replog.secondary.serviceAccount" . }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "replog.labels" . | nindent 4 }}
    app.kubernetes.io/component: secondary
  {{- with .Values.serviceAccount.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
{{- end }}
