{{/*
Rejects an upgrade while a node's pod runs a version before 0.11.0, with which this version does not work. Pods carry no
version, so the image's tag decides. If the tag names no version, the pod's template decides: only the charts since 0.11.0
set REPLOG_KUBERNETES_EXIT_ZERO. A paused release has no pods, and may go on.
*/}}
{{- define "replog.checkVersion" -}}
{{- range $component := ternary (list "master" "secondary") list .Release.IsUpgrade -}}
{{- range $pod := include "replog.livePods" (dict "root" $ "component" $component) | fromJsonArray -}}
{{- range $pod.spec.containers }}{{ if eq .name "replog" -}}
{{- $isOlder := true -}}
{{- range .env }}{{ $isOlder = and $isOlder (ne .name "REPLOG_KUBERNETES_EXIT_ZERO") }}{{ end -}}
{{- with regexFind ":0\\.[1-9][0-9]*\\.[0-9]+(@|$)" .image }}{{ $isOlder = lt (index (splitList "." .) 1 | atoi) 11 }}{{ end -}}
{{- if $isOlder -}}
{{- fail (printf "the pod %s (image %s) is older than 0.11.0, so this chart does not replace it. Either upgrade to the chart and image of 0.11.0 first, or stop all nodes first: set paused=true with the chart that is installed. In both cases, wait until the old pods are gone. Version 0.6.0 and earlier must go through 0.11.0, because a pause can lose their log. See docs/operate/upgrades.md#older-clusters" $pod.metadata.name .image) -}}
{{- end -}}
{{- end }}{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/*
Rejects values that lack a default which the templates need. With --reuse-values, Helm passes on the defaults of the chart
that has installed the release, through any number of upgrades.
*/}}
{{- define "replog.checkDefaults" -}}
{{- range $path := list "archive.verify.deadlineSeconds" "erase.waitSeconds" "master.autoscaling.maxReplicas" "master.autoscaling.targetCPU" "master.progressDeadlineSeconds" "rbac.podStatus" "service.externalTrafficPolicy" -}}
{{- $value := $.Values -}}
{{- range splitList "." $path }}{{ $value = index ($value | default dict) . }}{{ end -}}
{{- if kindIs "invalid" $value -}}
{{- fail (printf "%s: this value is missing. If the upgrade has --reuse-values, the release still has the defaults of a chart older than 0.11.0. Upgrade once with --reset-then-reuse-values instead, which keeps your own values and takes this chart's defaults; first read docs/operate/upgrades.md#older-clusters" $path) -}}
{{- end -}}
{{- end -}}
{{- end -}}
