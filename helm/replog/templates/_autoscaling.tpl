{{/* The thousandths of a processor in a quantity such as 600m or 1.5. */}}
{{- define "replog.millicores" -}}
{{- mulf (toString . | trimSuffix "m") (ternary 1 1000 (toString . | hasSuffix "m")) | ceil | int64 -}}
{{- end -}}

{{/* The target of the secondaries' autoscaler, in thousandths of a processor. */}}
{{- define "replog.secondary.target" -}}
{{- $request := include "replog.millicores" (((.Values.secondaries.resources).requests).cpu | default ((.Values.secondaries.resources).limits).cpu | default 0) -}}
{{- with .Values.secondaries.autoscaling.targetCPUUtilizationPercentage -}}
{{- div (mul $request .) 100 -}}
{{- else -}}
{{- max 600 (div (mul $request 80) 100) -}}
{{- end -}}
{{- end -}}

{{/* True if a role's limit for processors keeps its autoscaler from ever adding a pod, which it does at 10 % above the target. */}}
{{- define "replog.isOutOfReach" -}}
{{- with ((.role.resources).limits).cpu -}}
{{- if le (mul (include "replog.millicores" .) 10) (mul $.target 11) }}true{{ end -}}
{{- end -}}
{{- end -}}

{{/* How both autoscalers move. A new JVM is busy compiling at first, and every new node must copy the whole log. */}}
{{- define "replog.scalingBehavior" -}}
scaleUp:
  stabilizationWindowSeconds: 120
  policies:
    - type: Pods
      value: 1
      periodSeconds: 120
scaleDown:
  stabilizationWindowSeconds: 600
  policies:
    - type: Pods
      value: 1
      periodSeconds: 60
{{- end -}}

{{/* Rejects values with which the masters' autoscaler cannot work. */}}
{{- define "replog.checkAutoscaling" -}}
{{- $values := .Values.master.autoscaling | default dict -}}
{{- $least := int .Values.master.replicaCount -}}
{{- if $values.enabled -}}
{{- if lt $least 2 -}}
{{- fail "master.autoscaling.enabled: needs master.replicaCount=2 or more, which is its minimum. A single master can have no standbys" -}}
{{- end -}}
{{- if gt $least (int $values.maxReplicas) -}}
{{- fail (printf "master.autoscaling.maxReplicas: %d is below the minimum, master.replicaCount=%d" (int $values.maxReplicas) $least) -}}
{{- end -}}
{{- if not (or .Values.secondaries.replicaCount .Values.secondaries.autoscaling.enabled .Values.paused) -}}
{{- fail "master.autoscaling.enabled: standbys copy the log from secondaries, but secondaries.replicaCount is 0. To stop the release, set paused=true" -}}
{{- end -}}
{{- if include "replog.isOutOfReach" (dict "role" .Values.master "target" (include "replog.millicores" $values.targetCPU)) -}}
{{- fail (printf "master.autoscaling.targetCPU: the autoscaler adds a pod at 10 %% above %v, which master.resources.limits.cpu=%v does not allow. Lower the target, or raise the limit" $values.targetCPU .Values.master.resources.limits.cpu) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/*
The topology spread constraint that replaces the anti-affinity of perRole for masters with an autoscaler, as JSON. It counts neither drained
and dead machines, nor the pods that a rollout replaces. Kubernetes allows one constraint for each key and action, and the user's come first.
*/}}
{{- define "replog.master.spread" -}}
{{- $actions := list "DoNotSchedule" "ScheduleAnyway" -}}
{{- range .Values.topologySpreadConstraints -}}
{{- if eq (toString .topologyKey) "kubernetes.io/hostname" }}{{ $actions = without $actions .whenUnsatisfiable }}{{ end -}}
{{- end -}}
{{- $masters := set (include "replog.selectorLabels" . | fromYaml) "app.kubernetes.io/component" "master" -}}
{{- with $actions -}}
{{- $spread := dict "maxSkew" 1 "topologyKey" "kubernetes.io/hostname" "whenUnsatisfiable" (first .) "nodeTaintsPolicy" "Honor" "matchLabelKeys" (list "pod-template-hash") "labelSelector" (dict "matchLabels" $masters) -}}
{{- /* Without minDomains, a single eligible machine would get all masters, and keep them. */ -}}
{{- if eq (first .) "DoNotSchedule" }}{{ $_ := set $spread "minDomains" 2 }}{{ end -}}
{{- toJson $spread -}}
{{- end -}}
{{- end -}}
