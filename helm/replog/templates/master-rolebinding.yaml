{{- if .Values.rbac.create }}
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "replog.fullname" . }}-master
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "replog.labels" . | nindent 4 }}
    app.kubernetes.io/component: master
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "replog.fullname" . }}-master
subjects:
  - kind: ServiceAccount
    name: {{ include "replog.master.serviceAccount" . | toYaml }}
    namespace: {{ .Release.Namespace | toYaml }}
{{- end }}
