apiVersion: v1
kind: Service
metadata:
  name: {{ include "replog.fullname" . | toYaml }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "replog.labels" . | nindent 4 }}
    app.kubernetes.io/component: master
    replog.io/scrape: "true"
  {{- with .Values.service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  {{- if ne .Values.service.type "ClusterIP" }}
  externalTrafficPolicy: {{ .Values.service.externalTrafficPolicy }}
  {{- end }}
  {{- if and (eq .Values.service.type "LoadBalancer") .Values.service.loadBalancerSourceRanges }}
  loadBalancerSourceRanges:
    {{- toYaml .Values.service.loadBalancerSourceRanges | nindent 4 }}
  {{- end }}
  {{- if and (eq (int .Values.master.replicaCount) 1) (or .Values.service.behindProxy (.Values.ingress).enabled (.Values.httpRoute).parentRefs (eq .Values.service.type "LoadBalancer")) }}
  # A single master serves while its pod terminates. kube-proxy uses such a pod, but many other proxies do not.
  publishNotReadyAddresses: true
  {{- end }}
  selector:
    {{- include "replog.selectorLabels" . | nindent 4 }}
    app.kubernetes.io/component: master
    {{- if include "replog.tokens" . }}
    {{ include "replog.tokensLabel" . }}
    {{- end }}
  ports:
    - name: http
      port: {{ int .Values.service.port }}
      targetPort: http
      {{- if and (ne .Values.service.type "ClusterIP") .Values.service.nodePort }}
      nodePort: {{ int .Values.service.nodePort }}
      {{- end }}
