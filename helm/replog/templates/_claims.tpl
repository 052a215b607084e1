{{/* The labels and annotations of the claims that Kubernetes makes for the pods of a component. */}}
{{- define "replog.claimMetadata" -}}
labels:
  {{- include "replog.selectorLabels" .root | nindent 2 }}
  app.kubernetes.io/component: {{ .component }}
{{- with .root.Values.persistence.annotations }}
annotations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}

{{- define "replog.claimSpec" -}}
accessModes: [ReadWriteOnce]
{{- with .Values.persistence.storageClassName }}
storageClassName: {{ . | quote }}
{{- end }}
resources:
  requests:
    storage: {{ .Values.persistence.size }}
{{- end -}}

{{/*
True if an existing claim has another size or class than the values ask for. Kubernetes writes the default class into a claim
that names none; no manager then owns that field.
*/}}
{{- define "replog.claimDiffers" -}}
{{- $class := dig "spec" "storageClassName" "" .claim -}}
{{- $named := "" -}}
{{- range dig "metadata" "managedFields" list .claim -}}
{{- if hasKey (dig "fieldsV1" "f:spec" dict .) "f:storageClassName" }}{{ $named = $class }}{{ end -}}
{{- end -}}
{{- $size := dig "spec" "resources" "requests" "storage" .persistence.size .claim -}}
{{- $hasClass := has (.persistence.storageClassName | default "") (list $class $named) -}}
{{- if not (and $hasClass (eq (include "replog.bytes" $size) (include "replog.bytes" .persistence.size))) }}true{{ end -}}
{{- end -}}

{{/*
Rejects values that the claims would not get, and names the way out. Kubernetes changes neither the claim template of an
existing StatefulSet ("live") nor an unbound claim. The message advises deleting only claims that have no volume and no source.
*/}}
{{- define "replog.checkClaims" -}}
{{- $root := .root -}}
{{- $new := $root.Values.persistence -}}
{{- $set := include "replog.secondary" $root -}}
{{- $master := printf "%s-master" (include "replog.fullname" $root) -}}

{{- $change := dict -}}
{{- range dig "spec" "volumeClaimTemplates" list .live -}}
{{- $old := dict "annotations" .metadata.annotations "size" .spec.resources.requests.storage "storageClassName" .spec.storageClassName -}}
{{- if eq (include "replog.bytes" $old.size) (include "replog.bytes" $new.size) }}{{ $_ := set $old "size" $new.size }}{{ end -}}
{{- range $name, $value := $old -}}
{{- $from := $value | default "" | toJson -}}
{{- $to := get $new $name | default "" | toJson -}}
{{- if ne $from $to }}{{ $change = dict "name" $name "from" $from "to" $to }}{{ end -}}
{{- end -}}
{{- end -}}

{{- $used := ternary (list $master) list (not (empty (include "replog.master.claim" $root))) -}}
{{- $running := include "replog.secondary.running" . | int -}}
{{- range until $running }}{{ $used = append $used (printf "data-%s-%d" $set .) }}{{ end -}}

{{- /* An installer may lack rights on claims. Helm reads the claim of a single master anyway. */ -}}
{{- $claims := list -}}
{{- if $change -}}
{{- $claims = (lookup "v1" "PersistentVolumeClaim" $root.Release.Namespace "").items -}}
{{- else if or (include "replog.master.claim" $root) ($root.Values.master.ephemeralVolume).enabled -}}
{{- range $used }}{{ with (lookup "v1" "PersistentVolumeClaim" $root.Release.Namespace .) }}{{ $claims = append $claims . }}{{ end }}{{ end -}}
{{- end -}}

{{- $unbound := list }}{{ $described := list }}{{ $diskDiffers := false -}}
{{- range $claim := $claims -}}
{{- /* a claim that somebody has made in advance may differ on purpose */ -}}
{{- $isMadeByChart := dig "metadata" "labels" "app.kubernetes.io/component" "" . -}}
{{- range $name, $value := include "replog.selectorLabels" $root | fromYaml -}}
{{- $isMadeByChart = and $isMadeByChart (eq (dig "metadata" "labels" $name "" $claim) (toString $value)) -}}
{{- end -}}
{{- $isOurs := or (has .metadata.name $used) (regexMatch (printf "^data-%s-[0-9]+$" $set) .metadata.name) -}}
{{- if and $isOurs (not .metadata.deletionTimestamp) (include "replog.claimDiffers" (dict "claim" . "persistence" $new)) -}}
{{- if or .spec.volumeName .spec.dataSource .spec.dataSourceRef .spec.selector -}}
{{- $diskDiffers = true -}}
{{- else if and (has .metadata.name $used) $isMadeByChart -}}
{{- $unbound = append $unbound .metadata.name -}}
{{- $described = append $described (printf "%s (class %q, %s)" .metadata.name (.spec.storageClassName | default "") .spec.resources.requests.storage) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- $cause := "persistence: earlier claims have another class or size, and Kubernetes does not change them." -}}
{{- $commands := list }}{{ $options := "" -}}
{{- $delete := printf "kubectl -n %s delete" $root.Release.Namespace -}}
{{- with $change -}}
{{- $cause = printf "persistence.%s: cannot change %s to %s: Kubernetes does not change the claims of a StatefulSet." .name .from .to -}}
{{- $keep := ternary "repeat the present annotations" (printf "add --set persistence.%s=%s" .name (trimAll "\"" .from)) (eq .name "annotations") -}}
{{- $cause = printf "%s To keep the disks as they are, as after a failed rollback, %s. \"Change the disks\" in docs/operate/kubernetes.md has the steps for a change." $cause $keep -}}
{{- if or $diskDiffers (eq .name "annotations") }}{{ fail $cause }}{{ end -}}
{{- $count := ternary "autoscaling.minReplicas" "replicaCount" $root.Values.secondaries.autoscaling.enabled -}}
{{- if gt $running (include "replog.secondary.running" (dict "live" dict "root" $root) | int) -}}
{{- $options = printf " with --set secondaries.%s=%d" $count $running -}}
{{- end -}}
{{- /* without orphan, whenDeleted=Delete would delete the bound claims too */ -}}
{{- $commands = list (printf "%s statefulset %s --cascade=orphan" $delete $set) -}}
{{- end -}}
{{- with $unbound -}}
{{- if $change }}{{ $cause = printf "persistence.%s: cannot change %s to %s while the earlier claims exist." $change.name $change.from $change.to }}{{ end -}}
{{- $cause = printf "%s These claims are unbound, and hold no data: %s." $cause (join ", " $described) -}}
{{- $commands = append $commands (printf "%s pvc %s" $delete (join " " .)) -}}
{{- end -}}
{{- with $commands }}{{ fail (printf "%s To apply the new values, run `%s`, and repeat this command%s" $cause (join " && " .) $options) }}{{ end -}}
{{- end -}}
