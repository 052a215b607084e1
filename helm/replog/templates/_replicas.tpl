{{/* The ordinal of the secondary whose claim is being recovered. Empty unless a recovery runs. */}}
{{- define "replog.recoverFrom" -}}
{{- with (.Values.recover).from | toString | regexFind "[0-9]+$" }}{{ atoi . }}{{ end -}}
{{- end -}}

{{/* True if the release runs no master: during a pause or a recovery. */}}
{{- define "replog.stopped" -}}
{{- if or .Values.paused (include "replog.recoverFrom" .) }}true{{ end -}}
{{- end -}}

{{/* An upgrade keeps the autoscaler's number of masters, but not one below the minimum: an autoscaler never raises 0. */}}
{{- define "replog.master.replicas" -}}
{{- $live := dict -}}
{{- if and .Release.IsUpgrade (.Values.master.autoscaling).enabled -}}
{{- $live = lookup "apps/v1" "Deployment" .Release.Namespace (printf "%s-master" (include "replog.fullname" .)) -}}
{{- end -}}
{{- if include "replog.stopped" . }}0{{ else }}{{ max .Values.master.replicaCount (dig "spec" "replicas" 0 $live) }}{{ end -}}
{{- end -}}

{{/*
The number of secondaries that the release runs unless it is paused, given the existing StatefulSet ("live"). A pause
keeps that number in an annotation, and covers every seat: with fewer secondaries, perhaps no master could lead afterwards.
A recovery covers every claim, because any of them may be the newest.
*/}}
{{- define "replog.secondary.running" -}}
{{- $values := .root.Values.secondaries -}}
{{- $wanted := ternary $values.autoscaling.minReplicas $values.replicaCount $values.autoscaling.enabled | int -}}
{{- $now := dig "spec" "replicas" $wanted .live | int -}}
{{- $beforePause := dig "metadata" "annotations" "replog.io/paused-replicas" "" .live -}}
{{- $from := include "replog.recoverFrom" .root -}}
{{- if or $beforePause (include "replog.stopped" .root) -}}
{{- $needed := list $from -}}
{{- if .live -}}
{{- $record := (lookup "v1" "ConfigMap" .root.Release.Namespace (include "replog.record" .root)).data | default dict -}}
{{- $needed = concat $needed (dig "seats" "" $record | splitList ",") -}}
{{- end -}}
{{- if and .live $from -}}
{{- range (lookup "v1" "PersistentVolumeClaim" .root.Release.Namespace "").items -}}
{{- if regexMatch (printf "^data-%s-[0-9]+$" (include "replog.secondary" $.root)) .metadata.name }}{{ $needed = append $needed .metadata.name }}{{ end -}}
{{- end -}}
{{- end -}}
{{- $most := max $wanted $now (int $beforePause) -}}
{{- range $needed }}{{ with regexFind "[0-9]+$" . }}{{ $most = max $most (add1 (atoi .)) }}{{ end }}{{ end -}}
{{- $most -}}
{{- else -}}
{{- ternary $now $wanted $values.autoscaling.enabled -}}
{{- end -}}
{{- end -}}

{{- define "replog.secondary.replicas" -}}
{{- if .root.Values.paused }}0{{ else }}{{ include "replog.secondary.running" . }}{{ end -}}
{{- end -}}

{{- define "replog.whenScaled" -}}
{{- if .Values.paused }}Retain{{ else }}{{ .Values.persistence.retention.whenScaled }}{{ end -}}
{{- end -}}

{{/* The pods of one of the release's components that have not ended, as JSON. */}}
{{- define "replog.livePods" -}}
{{- $labels := set (include "replog.selectorLabels" .root | fromYaml) "app.kubernetes.io/component" .component -}}
{{- $pods := list -}}
{{- range $pod := (lookup "v1" "Pod" .root.Release.Namespace "").items -}}
{{- $matches := not (has (dig "status" "phase" "" $pod) (list "Failed" "Succeeded")) -}}
{{- range $name, $value := $labels }}{{ $matches = and $matches (eq (dig "metadata" "labels" $name "" $pod) (toString $value)) }}{{ end -}}
{{- if $matches }}{{ $pods = append $pods $pod }}{{ end -}}
{{- end -}}
{{- toJson $pods -}}
{{- end -}}

{{/* True if this pod is ready. */}}
{{- define "replog.isReady" -}}
{{- range dig "status" "conditions" list . }}{{ if and (eq .type "Ready") (eq .status "True") }}true{{ end }}{{ end -}}
{{- end -}}

{{/*
Rejects a pause or a recovery that would end the last copy of the log with a master's pod. The cluster decides if the
StatefulSet ("live") can be read. Otherwise, as under Argo CD and `helm template`, the values decide.
*/}}
{{- define "replog.checkStop" -}}
{{- $root := .root -}}
{{- if and $root.Values.paused (include "replog.recoverFrom" $root) -}}
{{- fail "recover.from: a recovery needs running secondaries; set paused=false" -}}
{{- end -}}
{{- $stop := ternary "paused" "recover.from" (not (empty $root.Values.paused)) -}}
{{- $hasSecondaries := or $root.Values.secondaries.autoscaling.enabled (int $root.Values.secondaries.replicaCount) -}}
{{- if and (not .live) (include "replog.stopped" $root) (not $hasSecondaries) (not (include "replog.master.claim" $root)) -}}
{{- fail (printf "%s: the values name no secondary and no PVC for a master, so the log would end with the master's pod. Raise secondaries.replicaCount in a change of its own, and wait until `replog status` shows a secondary voting" $stop) -}}
{{- end -}}
{{- if and .live (include "replog.stopped" $root) -}}
{{- $record := (lookup "v1" "ConfigMap" $root.Release.Namespace (include "replog.record" $root)).data | default dict -}}
{{- range $pod := include "replog.livePods" (dict "root" $root "component" "master") | fromJsonArray -}}
{{- $isEphemeral := false -}}
{{- range $pod.spec.volumes }}{{ $isEphemeral = or $isEphemeral (and (eq .name "data") (not .persistentVolumeClaim)) }}{{ end -}}
{{- /* the record may be gone, or the master may not have noted the seats yet */ -}}
{{- $isAlone := ternary (empty $record.seats) (or $root.Values.paused (not (dig "spec" "replicas" 0 $.live))) (hasKey $record "seats") -}}
{{- if and $isEphemeral (include "replog.isReady" $pod) $isAlone -}}
{{- fail (printf "%s: no secondary has a vote, so the log would end with the pod %s. Add a secondary first, and wait until `replog status` shows it voting" $stop $pod.metadata.name) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/*
Rejects an upgrade of an existing StatefulSet ("live") that would delete half of its PVCs or more during a backfill. A kept
file is on a majority of the copies, but that majority may include a master that is gone. Each master notes its
backfill in the cluster record under its node id. An unready
master may not know yet what it lacks, and a terminating one takes its files with it.
*/}}
{{- define "replog.checkBackfill" -}}
{{- $now := dig "spec" "replicas" 0 .live | int -}}
{{- $removed := sub $now (include "replog.secondary.replicas" .) -}}
{{- if and (eq (include "replog.whenScaled" .root) "Delete") (gt $removed 0) (ge (mul 2 $removed) $now) -}}
{{- $record := lookup "v1" "ConfigMap" .root.Release.Namespace (include "replog.record" .root) -}}
{{- $notes := dig "metadata" "annotations" dict $record -}}
{{- $pods := include "replog.livePods" (dict "root" .root "component" "master") | fromJsonArray -}}
{{- $why := "" -}}
{{- if not $pods -}}
{{- $masters := lookup "apps/v1" "Deployment" .root.Release.Namespace (printf "%s-master" (include "replog.fullname" .root)) -}}
{{- if dig "spec" "replicas" 0 $masters }}{{ $why = "no master has a pod" }}{{ end -}}
{{- end -}}
{{- range $pod := $pods -}}
{{- $id := $pod.metadata.name -}}
{{- range $pod.spec.containers }}{{ if eq .name "replog" }}{{ range .env -}}
{{- if eq .name "REPLOG_ID" }}{{ $id = replace "$(POD_NAME)" $pod.metadata.name (toString .value) }}{{ end -}}
{{- end }}{{ end }}{{ end -}}
{{- if $pod.metadata.deletionTimestamp -}}
{{- $why = printf "the master %s is terminating" $pod.metadata.name -}}
{{- else if not (include "replog.isReady" $pod) -}}
{{- $why = printf "the master %s is not ready" $pod.metadata.name -}}
{{- else if hasKey $notes (printf "backfill.replog.io/%s" $id) -}}
{{- $why = printf "the master %s still fetches kept files" $pod.metadata.name -}}
{{- end -}}
{{- end -}}
{{- if $why -}}
{{- fail (printf "secondaries.replicaCount: %s, and with persistence.retention.whenScaled=Delete this upgrade would delete %d of the %d PVCs, which may have the only copies of old data. Repeat it when all masters are ready and `replog status` shows no backfill. Or keep the PVCs with whenScaled=Retain, or set paused=true to stop the release" $why $removed $now) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/*
How a secondary's container runs during a recovery. The chosen one starts its node only after `replog recover` has changed
the data directory. The others run, so that this command can compare their logs and fetch their kept files. No secondary is
ready without a master, so the pods have no readiness probe.
*/}}
{{- define "replog.recoveringSecondary" -}}
command:
  - sh
  - -c
  - |
    trap exit TERM
    if [ "$POD_INDEX" = "$0" ]; then
      echo 'This secondary starts after: replog recover /data $RECOVER_OPTIONS --accept-data-loss'
      [ -e /tmp/state ] || cp /data/state /tmp/state
      while cmp -s /data/state /tmp/state; do sleep 1; done
    fi
    exec replog secondary
  - {{ include "replog.recoverFrom" . | quote }}
startupProbe:
  exec:
    command: [bash, -c, '[ "$POD_INDEX" = "$0" ] || : </dev/tcp/127.0.0.1/8080', {{ include "replog.recoverFrom" . | quote }}]
  periodSeconds: 1
  timeoutSeconds: 5
  failureThreshold: {{ int .Values.startupProbe.failureThreshold }}
{{- end -}}

{{/* The options of `replog recover` in the chosen secondary's pod: its own URL, and those of all others. */}}
{{- define "replog.recoverOptions" -}}
{{- $root := .root -}}
{{- $options := list -}}
{{- range until (include "replog.secondary.running" . | int) -}}
{{- $option := ternary "--as-secondary" "--url" (eq (toString .) (include "replog.recoverFrom" $root)) -}}
{{- $options = append $options (printf "%s=%s://%s-%d.%s.$(POD_NAMESPACE).svc:8080" $option (include "replog.scheme" $root) (include "replog.secondary" $root) . (include "replog.headless" $root)) -}}
{{- end -}}
{{- join " " $options -}}
{{- end -}}
