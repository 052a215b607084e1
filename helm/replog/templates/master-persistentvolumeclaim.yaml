{{- /* When an upgrade adds standbys, Helm must not delete the claim: it may have entries that no other node has. */ -}}
{{- $unused := and .Release.IsUpgrade .Values.master.persistence.enabled (eq .Values.persistence.retention.whenDeleted "Delete") (lookup "v1" "PersistentVolumeClaim" .Release.Namespace (printf "%s-master" (include "replog.fullname" .))) -}}
{{- if or (include "replog.master.claim" .) $unused }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ include "replog.fullname" . }}-master
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "replog.labels" . | nindent 4 }}
    app.kubernetes.io/component: master
  {{- $keep := ternary (dict "helm.sh/resource-policy" "keep") dict (eq .Values.persistence.retention.whenDeleted "Retain") }}
  {{- with merge $keep (.Values.persistence.annotations | default dict) }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- include "replog.claimSpec" . | nindent 2 }}
{{- end }}
