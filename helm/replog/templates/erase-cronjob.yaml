{{- $erase := .Values.erase -}}
{{- if ($erase).schedule -}}
{{- if eq (include "replog.compaction" .) "false" -}}
{{- fail "erase.schedule needs compaction, but compaction.enabled is false; set it to true" -}}
{{- end -}}
{{- if (.Values.archive).readOnly -}}
{{- fail "erase.schedule: an erasure must delete in the archive, but archive.readOnly is set" -}}
{{- end -}}
{{- if not (or $erase.giveUpHistory (has ((.Values.archive).url | default "") (list "" "none"))) -}}
{{- fail "erase.giveUpHistory: each erasure deletes the earlier restore points of the archive. Set this value to agree" -}}
{{- end -}}
{{- $wait := int $erase.waitSeconds -}}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ include "replog.fullname" . }}-erase
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "replog.labels" . | nindent 4 }}
    app.kubernetes.io/component: erase
spec:
  schedule: {{ quote $erase.schedule }}
  {{- if include "replog.stopped" . }}
  suspend: true
  {{- end }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      # the command itself waits for a master; these attempts are for a pod that dies
      backoffLimit: 3
      activeDeadlineSeconds: {{ add $wait 600 }}
      template:
        metadata:
          # the NetworkPolicy of the masters admits these labels
          labels:
            {{- include "replog.podLabels" . | nindent 12 }}
            app.kubernetes.io/component: erase
        spec:
          restartPolicy: Never
          serviceAccountName: {{ include "replog.secondary.serviceAccount" . }}
          automountServiceAccountToken: false
          enableServiceLinks: false
          nodeSelector: {{ toJson .Values.secondaries.nodeSelector }}
          tolerations: {{ toJson .Values.secondaries.tolerations }}
          imagePullSecrets: {{ include "replog.pullSecrets" . }}
          securityContext:
            {{- include "replog.podSecurityContext" . | nindent 12 }}
          containers:
            - name: erase
              image: {{ include "replog.image" . | quote }}
              imagePullPolicy: {{ .Values.image.pullPolicy }}
              args:
                - erase
                - --url={{ include "replog.scheme" . }}://{{ include "replog.fullname" . }}:{{ int .Values.service.port }}
                - --wait={{ $wait }}s
                {{- if $erase.giveUpHistory }}
                - --give-up-history
                {{- end }}
              {{- with include "replog.callerEnv" . | trim }}
              env:
                {{- . | nindent 16 }}
              {{- end }}
              terminationMessagePolicy: FallbackToLogsOnError
              resources:
                {{- include "replog.commandResources" . | nindent 16 }}
              securityContext:
                {{- include "replog.securityContext" . | nindent 16 }}
              volumeMounts:
                - name: tmp
                  mountPath: /tmp
                {{- with include "replog.callerMounts" . | trim }}
                {{- . | nindent 16 }}
                {{- end }}
          volumes:
            - name: tmp
              emptyDir:
                sizeLimit: 64Mi
            {{- with include "replog.callerVolumes" . | trim }}
            {{- . | nindent 12 }}
            {{- end }}
{{- end }}
