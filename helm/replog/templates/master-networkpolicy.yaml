{{- if .Values.networkPolicy.enabled }}
# Limits which pods may connect to the masters. Outgoing connections are not limited, because the address
# and port of the Kubernetes API differ between clusters.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "replog.fullname" . }}-master
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "replog.labels" . | nindent 4 }}
    app.kubernetes.io/component: master
spec:
  podSelector:
    matchLabels:
      {{- include "replog.selectorLabels" . | nindent 6 }}
      app.kubernetes.io/component: master
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: http
          protocol: TCP
      {{- with .Values.networkPolicy.clients }}
      from:
        - podSelector:
            matchLabels:
              {{- include "replog.selectorLabels" $ | nindent 14 }}
        {{- toYaml . | nindent 8 }}
      {{- else }}
      {{- if not .Values.security.allowAnonymous }}
      from:
        - podSelector: {}
      {{- end }}
      {{- end }}
{{- if and (include "replog.tokens" .) (not .Values.networkPolicy.clients) }}
---
# Admits everybody to the masters that require tokens.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "replog.fullname" . }}-master-with-tokens
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "replog.labels" . | nindent 4 }}
    app.kubernetes.io/component: master
spec:
  podSelector:
    matchLabels:
      {{- include "replog.selectorLabels" . | nindent 6 }}
      app.kubernetes.io/component: master
      {{ include "replog.tokensLabel" . }}
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: http
          protocol: TCP
{{- end }}
{{- end }}
