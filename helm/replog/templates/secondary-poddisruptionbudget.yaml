{{- if .Values.secondaries.podDisruptionBudget.enabled }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "replog.fullname" . }}-secondary
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "replog.labels" . | nindent 4 }}
    app.kubernetes.io/component: secondary
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "replog.selectorLabels" . | nindent 6 }}
      app.kubernetes.io/component: secondary
{{- end }}
