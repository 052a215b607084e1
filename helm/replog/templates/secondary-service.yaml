# Routes reads to any ready secondary. A read may return a log that lags behind the master's.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "replog.fullname" . }}-read
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "replog.labels" . | nindent 4 }}
    app.kubernetes.io/component: secondary
spec:
  selector:
    {{- include "replog.selectorLabels" . | nindent 4 }}
    app.kubernetes.io/component: secondary
  ports:
    - name: http
      port: {{ int .Values.service.port }}
      targetPort: http
