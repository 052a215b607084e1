{{- if .Values.rbac.create }}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "replog.fullname" . }}-master
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "replog.labels" . | nindent 4 }}
    app.kubernetes.io/component: master
rules:
  # addresses and machines of the pods; list and watch are not limited to one name
  - apiGroups: [""]
    resources: [endpoints]
    verbs: [list, watch]
  # desired number of secondaries
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [{{ include "replog.secondary" . }}]
    verbs: [get]
  # the cluster record and, with TLS, the authority for clients; RBAC cannot limit "create" by name
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [create]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [{{ include "replog.record" . }}{{ if include "replog.tls" . }}, {{ include "replog.trustBundle" . }}{{ end }}]
    verbs: [get, update]
  - apiGroups: [""]
    resources: [events]
    verbs: [create]
  {{- if and (gt (int .Values.master.replicaCount) 1) .Values.rbac.podStatus }}
  # labels the masters with their roles, and marks a silent node as not ready; the pods of a Deployment have no fixed names
  - apiGroups: [""]
    resources: [pods/status]
    verbs: [patch]
  {{- end }}
{{- end }}
