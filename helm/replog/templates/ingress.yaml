{{- with .Values.ingress }}
{{- if .enabled }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ include "replog.fullname" $ | toYaml }}
  namespace: {{ $.Release.Namespace | toYaml }}
  labels:
    {{- include "replog.labels" $ | nindent 4 }}
    app.kubernetes.io/component: master
  {{- with .annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- with .className }}
  ingressClassName: {{ toYaml . }}
  {{- end }}
  {{- if or .tlsSecret (include "replog.tokens" $) }}
  tls:
    - hosts: {{ compact (list .host) | toJson }}
      {{- with .tlsSecret }}
      secretName: {{ toYaml . }}
      {{- end }}
  {{- end }}
  rules:
    - host: {{ .host | quote }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: {{ include "replog.fullname" $ | toYaml }}
                port:
                  name: http
{{- end }}
{{- end }}
