{{- $secondaries := int .Values.secondaries.replicaCount -}}
{{- $w := min 2 (add1 $secondaries) -}}
{{- /* A command that has a token and an authority refuses an http URL. */ -}}
{{- $hasTls := not (empty (include "replog.tls" .)) -}}
# Appends a message with w={{ $w }} and reads it from a secondary.
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "replog.fullname" . }}-test
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "replog.labels" . | nindent 4 }}
    app.kubernetes.io/component: test
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  restartPolicy: Never
  serviceAccountName: {{ include "replog.secondary.serviceAccount" . }}
  automountServiceAccountToken: false
  enableServiceLinks: false
  activeDeadlineSeconds: 120
  securityContext:
    {{- include "replog.podSecurityContext" . | nindent 4 }}
  tolerations: {{ toJson .Values.secondaries.tolerations }}
  {{- with include "replog.pullSecrets" . | fromJsonArray }}
  imagePullSecrets:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  containers:
    - name: test
      image: {{ include "replog.image" . | quote }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      env:
        - name: MASTER
          value: {{ include "replog.scheme" . }}://{{ include "replog.fullname" . }}:{{ int .Values.service.port }}
        - name: READ
          value: {{ include "replog.scheme" . }}://{{ include "replog.fullname" . }}{{ if $secondaries }}-read{{ end }}:{{ int .Values.service.port }}
        {{- with include (ternary "replog.clientEnv" "replog.callerEnv" $hasTls) . | trim }}
        {{- . | nindent 8 }}
        {{- end }}
      command:
        - sh
        - -euc
        - |
          message="helm test, $(date -u +%FT%TZ)"
          answer=$(replog append "$message" -w {{ $w }} --timeout 30000 --url "$MASTER")
          echo "appended as $answer"
          sequence=${answer%% *}
          for i in 1 2 3 4 5 6 7 8 9 10; do
            found=$(replog read --from "$sequence" --limit 1 --url "$READ") || found='no response'
            if [ "$found" = "$message" ]; then
              echo "read back from $READ: $found"
              exit 0
            fi
            sleep 1
          done
          echo "not there: $READ has at $sequence: $found"
          exit 1
      resources:
        {{- include "replog.commandResources" . | nindent 8 }}
      securityContext:
        {{- include "replog.securityContext" . | nindent 8 }}
      volumeMounts:
        - name: tmp
          mountPath: /tmp
        {{- with include (ternary "replog.trustMounts" "replog.callerMounts" $hasTls) . | trim }}
        {{- . | nindent 8 }}
        {{- end }}
  volumes:
    - name: tmp
      emptyDir:
        sizeLimit: 64Mi
    {{- with include (ternary "replog.trustVolumes" "replog.callerVolumes" $hasTls) . | trim }}
    {{- . | nindent 4 }}
    {{- end }}
