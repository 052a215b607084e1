{{/*
The pull secrets of every pod, as JSON: the chart's own, then those of a parent chart. Other charts share the global value, and
give it as names or as {name: ...}, so the schema prescribes no form.
*/}}
{{- define "replog.pullSecrets" -}}
{{- $global := (.Values.global).imagePullSecrets | default list -}}
{{- $secrets := .Values.image.pullSecrets | default list -}}
{{- range ternary $global (list $global) (kindIs "slice" $global) -}}
{{- $name := . -}}
{{- if kindIs "map" . }}{{ $name = .name }}{{ end -}}
{{- with $name }}{{ $secrets = append $secrets (dict "name" (ternary (int64 .) . (kindIs "float64" .) | toString)) }}{{ end -}}
{{- end -}}
{{- uniq $secrets | toJson -}}
{{- end -}}

{{/* The resources of a pod that runs one command. It takes the secondaries' limit for processors, which a ResourceQuota may demand. */}}
{{- define "replog.commandResources" -}}
{{- $requests := dict "cpu" "100m" "memory" "128Mi" -}}
{{- $limits := dict "memory" "256Mi" -}}
{{- with ((.Values.secondaries.resources).limits).cpu -}}
{{- $_ := set $limits "cpu" . -}}
{{- if lt (include "replog.millicores" . | int) 100 }}{{ $_ := set $requests "cpu" . }}{{ end -}}
{{- end -}}
{{- toYaml (dict "requests" $requests "limits" $limits) -}}
{{- end -}}

{{/* The annotations of a node's pod, given the values of its role. kubectl then chooses the node's container, also beside an injected one. */}}
{{- define "replog.podAnnotations" -}}
{{- merge dict (.podAnnotations | default dict) (dict "kubectl.kubernetes.io/default-container" "replog") | toYaml -}}
{{- end -}}

{{/* Rejects further containers that would take the name or the port of the chart's own. */}}
{{- define "replog.checkContainers" -}}
{{- range $role := list "master" "secondaries" -}}
{{- range $value := list "sidecars" "initContainers" -}}
{{- range $container := get (get $.Values $role) $value | default list -}}
{{- if has .name (list "replog" "restore") -}}
{{- fail (printf "%s.%s: the chart has a container named %s; choose another name" $role $value .name) -}}
{{- end -}}
{{- range .ports -}}
{{- if or (eq (toString .name) "http") (eq (int .containerPort) 8080) -}}
{{- fail (printf "%s.%s: the node has the port 8080 and the port name http; give %s another port and name" $role $value $container.name) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
