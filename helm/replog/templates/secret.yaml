{{- if include "replog.ownSecret" . }}
{{- $name := include "replog.secret" . -}}
{{- $live := dict -}}
{{- /* a restore keeps a saved Secret, so that the tokens and the authority of the clients stay valid */ -}}
{{- if or .Release.IsUpgrade (.Values.restore).url }}{{ $live = lookup "v1" "Secret" .Release.Namespace $name }}{{ end }}
{{- $managed := dig "metadata" "annotations" "meta.helm.sh/release-name" "" $live }}
{{- /* Helm would delete a Secret that it manages if the chart left it out */}}
{{- if or (and (not $live) (include "replog.createsSecret" .)) $managed }}
# Each install makes this Secret, as a hook: then no upgrade or rollback changes it. In a release that has it as an object
# already, it stays one. `helm template` generates new values each time: set auth.createSecret=false if you use it.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "replog.labels" . | nindent 4 }}
    app.kubernetes.io/component: security
  {{- if not $live }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
  {{- end }}
type: Opaque
{{- if $live }}
data:
  {{- toYaml $live.data | nindent 2 }}
{{- else }}
{{- $token := randAlphaNum 40 }}
{{- $metrics := randAlphaNum 40 }}
{{- $append := randAlphaNum 40 }}
{{- $read := randAlphaNum 40 }}
stringData:
  # nodes derive their certificate authority from this secret and authenticate each other with it
  cluster-secret: {{ randAlphaNum 48 }}
  # the tokens of clients
  tokens: |
    admin operate {{ $token }}
    metrics metrics {{ $metrics }}
    writer append {{ $append }}
    reader read {{ $read }}
  client-token: {{ $token }}
  metrics-token: {{ $metrics }}
  append-token: {{ $append }}
  read-token: {{ $read }}
{{- end }}
{{- end }}
{{- end }}
