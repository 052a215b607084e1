{{- $verify := (.Values.archive).verify -}}
{{- if and ($verify).schedule (not (has (.Values.archive.url | default "") (list "" "none"))) -}}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ include "replog.fullname" . }}-verify
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "replog.labels" . | nindent 4 }}
    app.kubernetes.io/component: verify
spec:
  schedule: {{ quote $verify.schedule }}
  {{- if include "replog.stopped" . }}
  suspend: true
  {{- end }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      # one more try, because the store may have been away
      backoffLimit: 1
      # a job that never ends would prevent all later ones
      activeDeadlineSeconds: {{ int $verify.deadlineSeconds }}
      template:
        metadata:
          labels:
            {{- include "replog.podLabels" . | nindent 12 }}
            app.kubernetes.io/component: verify
        spec:
          restartPolicy: Never
          # for the web identity, with which the secondaries read the archive
          serviceAccountName: {{ include "replog.secondary.serviceAccount" . }}
          automountServiceAccountToken: false
          enableServiceLinks: false
          nodeSelector: {{ toJson .Values.secondaries.nodeSelector }}
          tolerations: {{ toJson .Values.secondaries.tolerations }}
          imagePullSecrets: {{ include "replog.pullSecrets" . }}
          securityContext:
            {{- include "replog.podSecurityContext" . | nindent 12 }}
          containers:
            - name: verify
              image: {{ include "replog.image" . | quote }}
              imagePullPolicy: {{ .Values.image.pullPolicy }}
              args:
                - archive
                - verify
                - {{ quote .Values.archive.url }}
                {{- with $verify.newest }}
                - --newest={{ include "replog.size" . }}
                {{- end }}
                {{- range $name := list "cluster" "era" }}
                {{- $value := get $verify $name }}
                {{- with ternary (int64 $value) $value (kindIs "float64" $value) | toString }}
                - {{ printf "--%s=%s" $name . | quote }}
                {{- end }}
                {{- end }}
              env:
                {{- include "replog.archiveEnv" . | trim | nindent 16 }}
                {{- with .Values.extraEnv }}
                {{- toYaml . | nindent 16 }}
                {{- end }}
              {{- with .Values.archive.existingSecret }}
              envFrom:
                - secretRef:
                    name: {{ quote . }}
              {{- end }}
              terminationMessagePolicy: FallbackToLogsOnError
              {{- with $verify.resources }}
              resources:
                {{- toYaml . | nindent 16 }}
              {{- end }}
              securityContext:
                {{- include "replog.securityContext" . | nindent 16 }}
              volumeMounts:
                - name: tmp
                  mountPath: /tmp
                {{- with include "replog.archiveMounts" . }}
                {{- . | nindent 16 }}
                {{- end }}
                {{- with .Values.extraVolumeMounts }}
                {{- toYaml . | nindent 16 }}
                {{- end }}
          volumes:
            - name: tmp
              emptyDir:
                sizeLimit: 64Mi
            {{- with include "replog.archiveVolumes" . }}
            {{- . | nindent 12 }}
            {{- end }}
            {{- with .Values.extraVolumes }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
{{- end }}
