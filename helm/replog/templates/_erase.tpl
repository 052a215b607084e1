{{/*
What a pod needs to call the cluster as a client: one token and, with TLS, the certificate of the nodes' authority. It gets no
key of a node, no other token, and not the secret that signs the tokens of users.
*/}}
{{- define "replog.callerEnv" -}}
{{- if include "replog.anyTokens" . }}
- name: REPLOG_TOKEN_FILE
  value: /etc/replog/auth/client-token
{{- end }}
{{- if include "replog.tls" . }}
- name: REPLOG_TLS_CA_FILE
  value: /etc/replog/ca/ca.crt
{{- end }}
{{- end -}}

{{- define "replog.callerMounts" -}}
{{- if include "replog.anyTokens" . }}
- name: token
  mountPath: /etc/replog/auth
  readOnly: true
{{- end }}
{{- if include "replog.tls" . }}
- name: authority
  mountPath: /etc/replog/ca
  readOnly: true
{{- end }}
{{- end -}}

{{- define "replog.callerVolumes" -}}
{{- if include "replog.anyTokens" . }}
- name: token
  secret:
    secretName: {{ include "replog.secret" . | toYaml }}
    defaultMode: 0440
    items: [{key: client-token, path: client-token}]
{{- end }}
{{- if include "replog.tlsSecret" . }}
- name: authority
  secret:
    secretName: {{ .Values.tls.caSecret | default (include "replog.tlsSecret" .) | toYaml }}
    defaultMode: 0440
    items: [{key: ca.crt, path: ca.crt}]
{{- else if include "replog.tls" . }}
- name: authority
  configMap:
    name: {{ include "replog.trustBundle" . }}
    items: [{key: ca.crt, path: ca.crt}]
{{- end }}
{{- end -}}

{{/*
The age in seconds that the last complete erasure never reaches while the schedule works. The schedule's longest pause is
rounded up to a day, a week, a month or a year. A job may then wait, and the alert allows an hour more.
*/}}
{{- define "replog.eraseMaxAge" -}}
{{- $macros := dict "@hourly" "0 * * * *" "@daily" "0 0 * * *" "@midnight" "0 0 * * *" "@weekly" "0 0 * * 0" "@monthly" "0 0 1 * *" -}}
{{- $schedule := trim .Values.erase.schedule -}}
{{- $fields := regexSplit "\\s+" (get $macros $schedule | default $schedule | replace "?" "*") -1 -}}
{{- $days := 366 -}}
{{- if and (eq (len $fields) 5) (eq (index $fields 3) "*") -}}
{{- if ne (index $fields 2) "*" -}}
{{- /* not every month has the days 29 to 31 */ -}}
{{- $days = ternary 61 31 (regexMatch "^(29|3[01])" (index $fields 2)) -}}
{{- else -}}
{{- $days = ternary 1 7 (eq (index $fields 4) "*") -}}
{{- end -}}
{{- end -}}
{{- add (mul $days 86400) .Values.erase.waitSeconds 3600 -}}
{{- end -}}
