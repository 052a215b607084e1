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
          type: Utilization
          averageUtilization: {{ int .targetCPUUtilizationPercentage }}
  behavior:
    # scale down slowly, because every new secondary must first copy the whole log
    scaleDown:
      stabilizationWindowSeconds: 600
      policies:
        - type: Pods
          value: 1
          periodSeconds: 60
{{- end }}
{{- end }}
