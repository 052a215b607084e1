{{- with .Values.httpRoute }}
{{- if .parentRefs }}
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: {{ include "replog.fullname" $ | toYaml }}
  namespace: {{ $.Release.Namespace | toYaml }}
  labels:
    {{- include "replog.labels" $ | nindent 4 }}
    app.kubernetes.io/component: master
spec:
  parentRefs:
    {{- toYaml .parentRefs | nindent 4 }}
  {{- with .hostnames }}
  hostnames:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  rules:
    - backendRefs:
        - name: {{ include "replog.fullname" $ | toYaml }}
          port: {{ int $.Values.service.port }}
      {{- with .timeout }}
      timeouts:
        request: {{ quote . }}
      {{- end }}
{{- end }}
{{- end }}
