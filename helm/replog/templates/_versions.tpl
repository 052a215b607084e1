{{/*
Rejects an upgrade while a node's pod runs a version before 0.13.0, with which this version does not work. Pods carry no
version, so the image's tag decides. If the tag names no version, the chart that has made the StatefulSet ("live") decides.
A paused release has no pods, and may go on.
*/}}
{{- define "replog.checkVersion" -}}
{{- $ofChart := dig "metadata" "labels" "helm.sh/chart" "" .live | regexFind "-0\\.[1-9][0-9]*\\.[0-9]+" -}}
{{- range $component := ternary (list "master" "secondary") list .root.Release.IsUpgrade -}}
{{- range $pod := include "replog.livePods" (dict "root" $.root "component" $component) | fromJsonArray -}}
{{- range $pod.spec.containers }}{{ if eq .name "replog" -}}
{{- $version := regexFind ":0\\.[1-9][0-9]*\\.[0-9]+(@|$)" .image | default $ofChart -}}
{{- if and $version (lt (index (splitList "." $version) 1 | atoi) 13) -}}
{{- fail (printf "the pod %s (image %s) is older than 0.13.0, so this chart does not replace it. Either upgrade one version at a time, up to the chart and image of 0.13.0, or stop all nodes first: set paused=true with the chart that is installed. In both cases, wait until the old pods are gone. Version 0.6.0 and earlier must go through 0.11.0, because a pause can lose their log. See docs/operate/upgrades.md#older-clusters" $pod.metadata.name .image) -}}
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
