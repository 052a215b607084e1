{{- if .Values.master.podDisruptionBudget.enabled }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "replog.fullname" . }}-master
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "replog.labels" . | nindent 4 }}
    app.kubernetes.io/component: master
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "replog.selectorLabels" . | nindent 6 }}
      app.kubernetes.io/component: master
{{- end }}
