{{- $live := dict -}}
{{- if .Release.IsUpgrade }}{{ $live = lookup "apps/v1" "StatefulSet" .Release.Namespace (include "replog.secondary" .) }}{{ end -}}
{{- include "replog.checkVersion" (dict "live" $live "root" .) -}}
{{- include "replog.checkDefaults" . -}}
{{- include "replog.checkTokens" (dict "live" $live "root" .) -}}
{{- include "replog.checkSecret" (dict "live" $live "root" .) -}}
{{- $present := dict "live" $live "root" . -}}
{{- include "replog.checkStop" $present -}}
{{- include "replog.checkBackfill" $present -}}
{{- /* last, because its advice can delete the StatefulSet that the other checks need */ -}}
{{- include "replog.checkClaims" $present -}}
{{- $recovers := include "replog.recoverFrom" . -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "replog.secondary" . }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "replog.labels" . | nindent 4 }}
    app.kubernetes.io/component: secondary
  {{- if or .Values.paused .Values.secondaries.annotations }}
  annotations:
    {{- with .Values.secondaries.annotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
    {{- if .Values.paused }}
    # Tells the masters that zero replicas are a pause. The next upgrade resumes with this number.
    replog.io/paused-replicas: {{ include "replog.secondary.running" $present | quote }}
    {{- end }}
  {{- end }}
spec:
  {{- /* an autoscaler's number is repeated in an upgrade, because without this field Kubernetes would scale to 1 */}}
  {{- if or (not .Values.secondaries.autoscaling.enabled) .Release.IsUpgrade (include "replog.stopped" .) }}
  replicas: {{ include "replog.secondary.replicas" $present }}
  {{- end }}
  serviceName: {{ include "replog.headless" . }}
  # start all pods at once, so that a pod that cannot start does not block the others
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
    rollingUpdate:
      # No maxUnavailable: 1 is the default, and most API servers drop the field, which Argo CD reports as a difference.
      partition: 0
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: {{ .Values.persistence.retention.whenDeleted }}
    whenScaled: {{ include "replog.whenScaled" . }}
  selector:
    matchLabels:
      {{- include "replog.selectorLabels" . | nindent 6 }}
      app.kubernetes.io/component: secondary
  template:
    metadata:
      labels:
        {{- include "replog.podLabels" . | nindent 8 }}
        app.kubernetes.io/component: secondary
      annotations:
        {{- include "replog.podAnnotations" .Values.secondaries | nindent 8 }}
    spec:
      serviceAccountName: {{ include "replog.secondary.serviceAccount" . }}
      # secondaries do not use the Kubernetes API
      automountServiceAccountToken: false
      # a Service named replog would set REPLOG_PORT=tcp://...
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ int .Values.terminationGracePeriodSeconds }}
      securityContext:
        {{- include "replog.podSecurityContext" . | nindent 8 }}
      {{- include "replog.placement" (merge (dict "component" "secondary") .) | nindent 6 }}
      {{- with .Values.secondaries.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.secondaries.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.secondaries.initContainers }}
      initContainers:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: replog
          image: {{ include "replog.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          {{- if $recovers }}
          {{- include "replog.recoveringSecondary" . | nindent 10 }}
          {{- else }}
          args: [secondary]
          {{- end }}
          env:
            {{- include "replog.env" . | nindent 12 }}
            {{- if include "replog.sharesLoopback" (dict "root" . "role" .Values.secondaries) }}
            - name: REPLOG_AUTH_SHARED_LOOPBACK
              value: "true"
            {{- end }}
            - name: POD_INDEX
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
            - name: REPLOG_ID
              value: secondary-$(POD_INDEX)
            - name: REPLOG_ADVERTISE
              value: {{ include "replog.scheme" . }}://$(POD_NAME).{{ include "replog.headless" . }}.$(POD_NAMESPACE).svc:8080
            {{- if $recovers }}
            - name: RECOVER_OPTIONS
              value: {{ include "replog.recoverOptions" $present | quote }}
            {{- end }}
            # A stopping secondary asks the master whether the StatefulSet was scaled down. If so, it keeps
            # running until the master has removed it from the configuration.
            - name: REPLOG_KUBERNETES_ENABLED
              value: "true"
            - name: REPLOG_KUBERNETES_LEAVE_WITHIN
              value: {{ printf "%ds" (max 1 (sub (int .Values.terminationGracePeriodSeconds) 15)) }}
            {{- if kindIs "slice" .Values.secondaries.delaysMs }}
            {{- with .Values.secondaries.delaysMs }}
            {{- $delays := list }}
            {{- range . }}{{ $delays = append $delays (toString (int64 .)) }}{{ end }}
            {{- /* a node would take a single number as the delay of all secondaries */}}
            {{- if eq (len $delays) 1 }}{{ $delays = append $delays "0" }}{{ end }}
            - name: SECONDARY_DELAYS
              value: {{ join "," $delays | quote }}
            {{- end }}
            {{- else }}
            - name: REPLOG_DELAY
              value: {{ int64 .Values.secondaries.delaysMs | quote }}
            {{- end }}
          {{- with (.Values.archive).existingSecret }}
          envFrom:
            - secretRef:
                name: {{ quote . }}
          {{- end }}
          ports:
            - name: http
              containerPort: 8080
          {{- if not $recovers }}
          {{- include "replog.probes" . | nindent 10 }}
          {{- end }}
          {{- include "replog.preStop" . | nindent 10 }}
          resources:
            {{- toYaml .Values.secondaries.resources | nindent 12 }}
          securityContext:
            {{- include "replog.securityContext" . | nindent 12 }}
          volumeMounts:
            - name: data
              mountPath: /data
            - name: tmp
              mountPath: /tmp
            {{- with include "replog.trustMounts" . | trim }}
            {{- . | nindent 12 }}
            {{- end }}
            {{- with include "replog.evidenceMounts" . }}
            {{- . | nindent 12 }}
            {{- end }}
            {{- with include "replog.archiveMounts" . }}
            {{- . | nindent 12 }}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
        {{- with .Values.secondaries.sidecars }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      volumes:
        - name: tmp
          emptyDir:
            sizeLimit: 64Mi
        {{- with include "replog.trustVolumes" . | trim }}
        {{- . | nindent 8 }}
        {{- end }}
        {{- with include "replog.evidenceVolumes" . }}
        {{- . | nindent 8 }}
        {{- end }}
        {{- with include "replog.archiveVolumes" . }}
        {{- . | nindent 8 }}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    # The API server adds apiVersion and kind, and Argo CD would report them as a difference.
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        {{- include "replog.claimMetadata" (dict "root" . "component" "secondary") | nindent 8 }}
      spec:
        {{- include "replog.claimSpec" . | nindent 8 }}
