{{- with .Values.secondaries.autoscaling }}
{{- if and .enabled (not (include "replog.stopped" $)) }}
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: {{ include "replog.secondary" $ }}
  namespace: {{ $.Release.Namespace | toYaml }}
  labels:
    {{- include "replog.labels" $ | nindent 4 }}
    app.kubernetes.io/component: secondary
spec:
  scaleTargetRef:
    apiVersion: apps/v1
    kind: StatefulSet
    name: {{ include "replog.secondary" $ }}
  minReplicas: {{ int .minReplicas }}
  maxReplicas: {{ int .maxReplicas }}
  metrics:
    - type: Resource
      resource:
        name: cpu
        target:
          {{- with .targetCPUUtilizationPercentage }}
          type: Utilization
          averageUtilization: {{ int . }}
          {{- else }}
          type: AverageValue
          averageValue: {{ include "replog.secondary.target" $ }}m
          {{- end }}
  behavior:
    {{- include "replog.scalingBehavior" $ | nindent 4 }}
{{- end }}
{{- end }}
