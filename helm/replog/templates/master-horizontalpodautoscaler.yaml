{{- with .Values.master.autoscaling }}
{{- if and .enabled (not (include "replog.stopped" $)) }}
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: {{ include "replog.fullname" $ }}-master
  namespace: {{ $.Release.Namespace | toYaml }}
  labels:
    {{- include "replog.labels" $ | nindent 4 }}
    app.kubernetes.io/component: master
spec:
  scaleTargetRef:
    apiVersion: apps/v1
    kind: Deployment
    name: {{ include "replog.fullname" $ }}-master
  minReplicas: {{ int $.Values.master.replicaCount }}
  maxReplicas: {{ int .maxReplicas }}
  metrics:
    - type: Resource
      resource:
        name: cpu
        target:
          type: AverageValue
          averageValue: {{ quote .targetCPU }}
  behavior:
    {{- include "replog.scalingBehavior" $ | nindent 4 }}
{{- end }}
{{- end }}
