{{- /*
Helm 4 applies objects on the server, which refuses to change a number of replicas that `kubectl scale` or an autoscaler has
set. In that case this hook first takes the field from them. Helm 3 and Flux (helm-controller) overwrite it without help.
*/ -}}
{{- $set := include "replog.secondary" . -}}
{{- $deployment := printf "%s-master" (include "replog.fullname" .) -}}
{{- $live := dict -}}
{{- $masters := dict -}}
{{- if .Release.IsUpgrade }}{{ $live = lookup "apps/v1" "StatefulSet" .Release.Namespace $set }}{{ end -}}
{{- if .Release.IsUpgrade }}{{ $masters = lookup "apps/v1" "Deployment" .Release.Namespace $deployment }}{{ end -}}
{{- $wanted := include "replog.secondary.replicas" (dict "live" $live "root" .) | int -}}
{{- $conflicts := or (include "replog.conflicts" (list $live $wanted)) (include "replog.conflicts" (list $masters (include "replog.master.replicas" .))) -}}
{{- if and $conflicts .Values.rbac.create -}}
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
    resources: [statefulsets, deployments]
    resourceNames: [{{ $set }}, {{ $deployment }}]
    verbs: [get, patch]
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
  imagePullSecrets: {{ include "replog.pullSecrets" . }}
  securityContext:
    {{- include "replog.podSecurityContext" . | nindent 4 }}
  containers:
    - name: scale
      image: {{ include "replog.image" . | quote }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      command: [java, -XX:TieredStopAtLevel=1, -cp, /opt/replog/replog.jar, io.replog.cluster.kubernetes.ScaleHook]
      args: [{{ quote .Release.Namespace }}, {{ $set }}, {{ quote $wanted }}, {{ $deployment }}]
      resources:
        {{- include "replog.commandResources" . | nindent 8 }}
      securityContext:
        {{- include "replog.securityContext" . | nindent 8 }}
{{- end }}

{{- define "replog.scaleHook" -}}
metadata:
  name: {{ include "replog.fullname" . }}-scale
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "replog.labels" . | nindent 4 }}
    app.kubernetes.io/component: scale
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- end }}

{{- /* True if Helm 4 could not give an existing workload a number of replicas. Takes a list of both. */}}
{{- define "replog.conflicts" -}}
{{- $live := first . -}}
{{- $applied := false -}}
{{- $scaled := false -}}
{{- range dig "metadata" "managedFields" list $live -}}
{{- if hasPrefix "helm" (toString .manager) -}}
{{- $applied = or $applied (and (eq .operation "Apply") (ne .manager "helm-controller")) -}}
{{- else if hasKey (dig "fieldsV1" "f:spec" dict .) "f:replicas" -}}
{{- $scaled = true -}}
{{- end -}}
{{- end -}}
{{- if and $applied $scaled (ne (int (last .)) (int $live.spec.replicas)) }}true{{ end -}}
{{- end }}
