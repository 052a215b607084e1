{{- include "replog.check" . -}}
{{- $claim := include "replog.master.claim" . -}}
{{- $single := eq (int .Values.master.replicaCount) 1 -}}
{{- $pod := include "replog.master.pod" . -}}
{{- $version := sha256sum $pod | trunc 10 -}}
{{- /* also with an autoscaler, because the pods from before it keep new ones off their machines */ -}}
{{- $needsOwnMachine := has .Values.antiAffinity (list "hard" "perRole") -}}
{{- with .Values.affinity }}{{ $needsOwnMachine = (.podAntiAffinity).requiredDuringSchedulingIgnoredDuringExecution }}{{ end -}}
{{- $spreads := and (not .Values.affinity) (eq .Values.antiAffinity "perRole") (.Values.master.autoscaling).enabled -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "replog.fullname" . }}-master
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "replog.labels" . | nindent 4 }}
    app.kubernetes.io/component: master
  {{- with .Values.master.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- /* Argo CD renders every change as an installation, and would undo the autoscaler's work with a number */}}
  {{- if or (not (.Values.master.autoscaling).enabled) .Release.IsUpgrade (include "replog.stopped" .) }}
  replicas: {{ include "replog.master.replicas" . }}
  {{- end }}
  progressDeadlineSeconds: {{ int .Values.master.progressDeadlineSeconds }}
  strategy:
    {{- if and $single (not $claim) }}
    # two pods must not share the node id: stop the old pod before the new one starts
    type: Recreate
    {{- else }}
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 1
      {{- if and (not $single) $needsOwnMachine }}
      # If every machine has a master, one must go before a new one fits. Of two masters, none goes first.
      maxUnavailable: 34%
      {{- else }}
      # with a claim, the new pod can only become ready after the old one has released the disk
      maxUnavailable: {{ ternary 1 0 $single }}
      {{- end }}
    {{- end }}
  selector:
    matchLabels:
      {{- include "replog.selectorLabels" . | nindent 6 }}
      app.kubernetes.io/component: master
  template:
    metadata:
      labels:
        replog.io/template: {{ quote $version }}
        {{- if and (not $single) (or $spreads (not $needsOwnMachine)) }}
        replog.io/shares-machine: "true"
        {{- end }}
        {{- $pod }}
{{- if and $claim .Release.IsUpgrade (not (include "replog.stopped" .)) }}
{{- $live := lookup "apps/v1" "Deployment" .Release.Namespace (printf "%s-master" (include "replog.fullname" .)) }}
{{- $changes := ne $version (dig "spec" "template" "metadata" "labels" "replog.io/template" "" $live) }}
{{- if and $live (or $changes (not (dig "status" "readyReplicas" 0 $live))) }}
---
# Makes --wait and --atomic of Helm 3 wait for the new master; starts and owns no pod. Of a Deployment, Helm 3 awaits
# replicas minus maxUnavailable pods, here none. Of a ReplicaSet, it awaits every pod that the selector matches.
# A hook would also block the upgrades that do not ask to wait.
apiVersion: apps/v1
kind: ReplicaSet
metadata:
  name: {{ include "replog.fullname" . }}-wait-{{ $version }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "replog.labels" . | nindent 4 }}
    app.kubernetes.io/component: wait
spec:
  replicas: 0
  selector:
    matchLabels:
      {{- include "replog.selectorLabels" . | nindent 6 }}
      replog.io/template: {{ quote $version }}
  template:
    metadata:
      labels:
        replog.io/template: {{ quote $version }}
        {{- $pod }}
{{- end }}
{{- end }}

{{- /* The master's pod template, from its labels on. */}}
{{- define "replog.master.pod" -}}
{{- $claim := include "replog.master.claim" . -}}
{{- $single := eq (int .Values.master.replicaCount) 1 -}}
        {{- include "replog.podLabels" . | nindent 8 }}
        app.kubernetes.io/component: master
        {{- if include "replog.tokens" . }}
        {{ include "replog.tokensLabel" . }}
        {{- end }}
      annotations:
        {{- include "replog.podAnnotations" .Values.master | nindent 8 }}
    spec:
      serviceAccountName: {{ include "replog.master.serviceAccount" . | toYaml }}
      # the master finds the secondaries through the Kubernetes API
      automountServiceAccountToken: true
      # a Service named replog would set REPLOG_PORT=tcp://...
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ int .Values.terminationGracePeriodSeconds }}
      securityContext:
        {{- include "replog.podSecurityContext" . | nindent 8 }}
      {{- include "replog.placement" (merge (dict "component" "master" "replacesMaster" $claim) .) | nindent 6 }}
      {{- with .Values.master.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.master.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- if or .Values.master.initContainers (.Values.restore).url }}
      initContainers:
        {{- with .Values.master.initContainers }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        {{- if (.Values.restore).url }}
        {{- include "replog.restore" . | nindent 8 }}
        {{- end }}
      {{- end }}
      containers:
        - name: replog
          image: {{ include "replog.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [master]
          env:
            {{- include "replog.env" . | nindent 12 }}
            {{- if include "replog.sharesLoopback" (dict "root" . "role" .Values.master) }}
            - name: REPLOG_AUTH_SHARED_LOOPBACK
              value: "true"
            {{- end }}
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            - name: REPLOG_ID
              # with several masters, each pod is a node with its own id and disk
              value: {{ ternary "master-0" "$(POD_NAME)" $single | quote }}
            - name: REPLOG_ADVERTISED_HOST
              # not a URL, because only an IPv6 address needs brackets
              value: $(POD_IP)
            {{- if $claim }}
            - name: REPLOG_KUBERNETES_REPLACED_WITHIN
              value: {{ printf "%ds" (min 15 (max 1 (sub (int .Values.terminationGracePeriodSeconds) 15))) }}
            {{- end }}
            - name: REPLOG_DELAY
              value: {{ int64 .Values.master.delayMs | quote }}
            - name: REPLOG_KUBERNETES_ENABLED
              value: "true"
            - name: REPLOG_KUBERNETES_EPHEMERAL_DISK
              value: {{ empty $claim | quote }}
            {{- if not (or $claim (.Values.master.ephemeralVolume).enabled) }}
            # the free space of an emptyDir is the machine's, and ignores the pod's limit
            - name: REPLOG_KUBERNETES_EPHEMERAL_STORAGE
              valueFrom:
                resourceFieldRef:
                  resource: limits.ephemeral-storage
                  divisor: "1"
            {{- end }}
            - name: REPLOG_KUBERNETES_STATEFUL_SET
              value: {{ include "replog.secondary" . }}
            - name: REPLOG_KUBERNETES_SERVICE
              value: {{ include "replog.headless" . }}
            - name: REPLOG_KUBERNETES_CLIENT_SERVICE
              value: {{ include "replog.fullname" . | toYaml }}
            - name: REPLOG_KUBERNETES_RECORD
              value: {{ include "replog.record" . }}
          {{- with (.Values.archive).existingSecret }}
          envFrom:
            - secretRef:
                name: {{ quote . }}
          {{- end }}
          ports:
            - name: http
              containerPort: 8080
          {{- include "replog.probes" . | nindent 10 }}
          {{- if not $single }}
          {{- include "replog.preStop" . | nindent 10 }}
          {{- end }}
          resources:
            {{- toYaml .Values.master.resources | nindent 12 }}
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
        {{- with .Values.master.sidecars }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      volumes:
        - name: data
          {{- if $claim }}
          persistentVolumeClaim:
            claimName: {{ include "replog.fullname" . }}-master
          {{- else if (.Values.master.ephemeralVolume).enabled }}
          ephemeral:
            volumeClaimTemplate:
              metadata:
                {{- include "replog.claimMetadata" (dict "root" . "component" "master") | nindent 16 }}
              spec:
                {{- include "replog.claimSpec" . | nindent 16 }}
          {{- else }}
          emptyDir: {}
          {{- end }}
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
{{- end }}
