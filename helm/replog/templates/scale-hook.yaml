{{- /*
Helm 4 applies objects on the server, which refuses to change a number of replicas that `kubectl scale` has set. In that
case this hook sets the number first. Helm 3 and Flux (helm-controller) overwrite it without help.
*/ -}}
{{- $set := include "replog.secondary" . -}}
{{- $live := dict -}}
{{- if .Release.IsUpgrade }}{{ $live = lookup "apps/v1" "StatefulSet" .Release.Namespace $set }}{{ end -}}
{{- $wanted := int .Values.secondaries.replicaCount -}}
{{- $applied := false -}}
{{- $scaled := false -}}
{{- range dig "metadata" "managedFields" list $live -}}
{{- if hasPrefix "helm" (toString .manager) -}}
{{- $applied = or $applied (and (eq .operation "Apply") (ne .manager "helm-controller")) -}}
{{- else if hasKey (dig "fieldsV1" "f:spec" dict .) "f:replicas" -}}
{{- $scaled = ne $wanted (int $live.spec.replicas) -}}
{{- end -}}
{{- end -}}
{{- if and $applied $scaled .Values.rbac.create (not .Values.secondaries.autoscaling.enabled) -}}
{{- $name := printf "%s-scale" (include "replog.fullname" .) -}}
apiVersion: v1
kind: ServiceAccount
{{ include "replog.scaleHook" . }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
{{ include "replog.scaleHook" . }}
rules:
  - apiGroups: [apps]
    resources: [statefulsets/scale]
    resourceNames: [{{ $set }}]
    verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
{{ include "replog.scaleHook" . }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}, namespace: {{ quote .Release.Namespace }}}
---
apiVersion: v1
kind: Pod
{{ include "replog.scaleHook" . }}
    helm.sh/hook-weight: "1"
spec:
  restartPolicy: OnFailure
  activeDeadlineSeconds: 180
  serviceAccountName: {{ $name }}
  nodeSelector: {{ toJson .Values.secondaries.nodeSelector }}
  tolerations: {{ toJson .Values.secondaries.tolerations }}
  imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
  securityContext:
    {{- include "replog.podSecurityContext" . | nindent 4 }}
  containers:
    - name: scale
      image: {{ include "replog.image" . | quote }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      command: [java, -XX:TieredStopAtLevel=1, -cp, /opt/replog/replog.jar, io.replog.cluster.kubernetes.ScaleHook]
      args: [{{ quote .Release.Namespace }}, {{ $set }}, {{ quote $wanted }}]
      resources:
        requests: {cpu: 100m, memory: 128Mi}
        limits: {memory: 256Mi}
      securityContext:
        {{- include "replog.securityContext" . | nindent 8 }}
{{- end }}

{{- define "replog.scaleHook" -}}
metadata:
  name: {{ include "replog.fullname" . }}-scale
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "replog.labels" . | nindent 4 }}
    app.kubernetes.io/component: scale
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- end }}
