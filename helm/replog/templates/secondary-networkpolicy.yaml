{{- if .Values.networkPolicy.enabled }}
# Limits which pods may connect to the secondaries. The same port serves reads and /replicate;
# security.nodes restricts /replicate to nodes of the release.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "replog.secondary" . }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "replog.labels" . | nindent 4 }}
    app.kubernetes.io/component: secondary
spec:
  podSelector:
    matchLabels:
      {{- include "replog.selectorLabels" . | nindent 6 }}
      app.kubernetes.io/component: secondary
  policyTypes: [Ingress, Egress]
  ingress:
    - ports:
        - port: http
          protocol: TCP
      from:
        - podSelector:
            matchLabels:
              {{- include "replog.selectorLabels" . | nindent 14 }}
        {{- with .Values.networkPolicy.readers }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  egress:
    - to:
        - podSelector:
            matchLabels:
              {{- include "replog.selectorLabels" . | nindent 14 }}
      ports:
        - port: http
          protocol: TCP
    - ports:
        - port: 53
          protocol: UDP
        - port: 53
          protocol: TCP
        # the DNS pods of OpenShift
        - port: 5353
          protocol: UDP
        - port: 5353
          protocol: TCP
    {{- if hasPrefix "s3:" ((.Values.archive).url | default "") }}
    {{- include "replog.archiveEgress" . | nindent 4 }}
    {{- end }}
{{- end }}
