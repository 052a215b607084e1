{{/*
The name prefix of all objects. It contains the release name unless fullnameOverride is set. Where a name stands alone, the
templates pass it through toYaml, which quotes names such as 20270101 and "no".
*/}}
{{- define "replog.fullname" -}}
{{- if .Values.fullnameOverride -}}
{{- .Values.fullnameOverride | trunc 40 | trimSuffix "-" -}}
{{- else -}}
{{- $name := default .Chart.Name .Values.nameOverride -}}
{{- if contains $name .Release.Name -}}
{{- .Release.Name | trunc 40 | trimSuffix "-" -}}
{{- else if regexMatch "^[0-9]+$" .Release.Name -}}
{{- /* the name of a Service must begin with a letter */ -}}
{{- printf "%s-%s" $name .Release.Name | trunc 40 | trimSuffix "-" -}}
{{- else -}}
{{- printf "%s-%s" .Release.Name $name | trunc 40 | trimSuffix "-" -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* Labels for selectors. Selectors are immutable, so these labels must not change in an upgrade. */}}
{{- define "replog.selectorLabels" -}}
app.kubernetes.io/name: {{ default .Chart.Name .Values.nameOverride | trunc 63 | trimSuffix "-" | toYaml }}
app.kubernetes.io/instance: {{ .Release.Name | toYaml }}
{{- end -}}

{{- define "replog.labels" -}}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{ include "replog.selectorLabels" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
app.kubernetes.io/part-of: replog
{{- with .Values.commonLabels }}
{{ toYaml . }}
{{- end }}
{{- end -}}

{{- define "replog.podLabels" -}}
{{- with merge dict (.Values.podLabels | default dict) (.Values.commonLabels | default dict) }}
{{- toYaml . }}
{{ end }}
{{- include "replog.selectorLabels" . }}
{{- end -}}

{{/* The headless Service, which gives each secondary a DNS name. */}}
{{- define "replog.headless" -}}{{ include "replog.fullname" . }}-headless{{- end -}}

{{- define "replog.secondary" -}}{{ include "replog.fullname" . }}-secondary{{- end -}}

{{/* The ConfigMap with the cluster record, which names the founding master. The master creates it, not the chart. */}}
{{- define "replog.record" -}}{{ include "replog.fullname" . }}-cluster{{- end -}}

{{/* The ConfigMap with ca.crt for clients. The active master creates it, and derives the name from the client Service. */}}
{{- define "replog.trustBundle" -}}{{ include "replog.fullname" . }}-trust{{- end -}}

{{- define "replog.master.serviceAccount" -}}
{{- if .Values.serviceAccount.name -}}
{{- .Values.serviceAccount.name -}}
{{- else if .Values.serviceAccount.create -}}
{{- include "replog.fullname" . }}-master
{{- else -}}
default
{{- end -}}
{{- end -}}

{{- define "replog.secondary.serviceAccount" -}}
{{- if .Values.serviceAccount.create -}}{{ include "replog.secondary" . }}{{- else -}}default{{- end -}}
{{- end -}}

{{- define "replog.image" -}}
{{- if .Values.image.digest -}}
{{ .Values.image.repository }}@{{ .Values.image.digest }}
{{- else -}}
{{ .Values.image.repository }}:{{ default .Chart.AppVersion .Values.image.tag }}
{{- end -}}
{{- end -}}

{{/* True if the master's log is on a claim. Several masters cannot share one claim. */}}
{{- define "replog.master.claim" -}}
{{- if and .Values.master.persistence.enabled (eq (int .Values.master.replicaCount) 1) -}}true{{- end -}}
{{- end -}}

{{/* Checks values that the JSON schema cannot check. master-deployment.yaml includes it. */}}
{{- define "replog.check" -}}
{{- if eq (toString .Values.enabled) "false" -}}
{{- fail "enabled: false works only as the condition of a dependency in a parent's Chart.yaml. To stop a release and keep its log, set paused=true" -}}
{{- end -}}
{{- include "replog.checkContainers" . -}}
{{- include "replog.checkAutoscaling" . -}}
{{- if and .Values.service.loadBalancerSourceRanges (eq .Values.service.type "NodePort") -}}
{{- fail "service.loadBalancerSourceRanges: a NodePort admits every address. Set service.type=LoadBalancer, or remove the ranges" -}}
{{- end -}}
{{- $exposed := or (ne .Values.service.type "ClusterIP") (.Values.ingress).enabled (.Values.httpRoute).parentRefs -}}
{{- if and $exposed (not (include "replog.tokens" .)) (not .Values.security.allowAnonymous) -}}
{{- fail "security.enabled: service.type, ingress or httpRoute would expose a log that does not require TLS and a token from every client. Set security.enabled=true to require them, or security.allowAnonymous=true" -}}
{{- end -}}
{{- if not (or (include "replog.tokens" .) .Values.security.allowAnonymous) -}}
{{- range concat (.Values.networkPolicy.clients | default list) (.Values.networkPolicy.readers | default list) -}}
{{- $selects := (.namespaceSelector).matchLabels -}}
{{- range (.namespaceSelector).matchExpressions -}}
{{- $selects = or $selects (eq .operator "In") (and (eq .operator "Exists") (ne .key "kubernetes.io/metadata.name")) -}}
{{- end -}}
{{- if or (regexMatch "(?i)/0*[0-7]$|^[0:]+ffff:.*/0*(9[6-9]|10[0-3])$" ((.ipBlock).cidr | default "")) (and (hasKey . "namespaceSelector") (not $selects)) -}}
{{- fail "networkPolicy: a peer with a prefix shorter than /8, or with a namespaceSelector that needs no particular label, would let almost everybody use the log. Set security.enabled=true to require tokens, or security.allowAnonymous=true" -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- $nginx := (.Values.ingress).annotations | default dict -}}
{{- $verify := get $nginx "nginx.ingress.kubernetes.io/proxy-ssl-verify" | toString -}}
{{- $decided := or (eq $verify "off") (and (eq $verify "on") (get $nginx "nginx.ingress.kubernetes.io/proxy-ssl-secret")) -}}
{{- if and (.Values.ingress).enabled (include "replog.tokens" .) (hasKey $nginx "nginx.ingress.kubernetes.io/backend-protocol") (not $decided) -}}
{{- fail "ingress.annotations: ingress-nginx would send the clients' tokens to pods that it has not verified. Set proxy-ssl-secret and proxy-ssl-verify as \"Reach it from outside\" in docs/operate/kubernetes.md shows, or proxy-ssl-verify to \"off\" if you trust the pod network" -}}
{{- end -}}
{{- $withKey := list (include "replog.tlsSecret" .) -}}
{{- if .Values.tls.certManager }}{{ $withKey = append $withKey (printf "%s-ca" (include "replog.fullname" .)) }}{{ end -}}
{{- if and (.Values.ingress).enabled (include "replog.tlsSecret" .) (has (get $nginx "nginx.ingress.kubernetes.io/proxy-ssl-secret" | trimPrefix (printf "%s/" .Release.Namespace)) $withKey) -}}
{{- fail "ingress.annotations: proxy-ssl-secret would give the proxy a node's key. Name a Secret that has only ca.crt" -}}
{{- end -}}
{{- $protocol := get $nginx "nginx.ingress.kubernetes.io/backend-protocol" | toString -}}
{{- $isNginx := or (contains "nginx.ingress.kubernetes.io/" (keys $nginx | join " ")) (regexMatch "^(ingress-)?nginx" ((.Values.ingress).className | default (get $nginx "kubernetes.io/ingress.class"))) -}}
{{- /* ssl-passthrough is not enough: by default the controller ignores this annotation */ -}}
{{- if and (.Values.ingress).enabled (include "replog.tokens" .) $isNginx (ne (upper $protocol) "HTTPS") -}}
{{- fail "ingress.annotations: ingress-nginx would send the clients' tokens to the pods in clear text. Set backend-protocol to HTTPS, as \"Reach it from outside\" in docs/operate/kubernetes.md shows" -}}
{{- end -}}
{{- range (.Values.httpRoute).parentRefs -}}
{{- if and (include "replog.tokens" $) (or (not (or .sectionName .port)) (eq (int .port) 80) (eq (.sectionName | default "") "http")) -}}
{{- fail "httpRoute.parentRefs: name the gateway's HTTPS listener in sectionName or port. The route would otherwise also accept tokens in clear text, at an HTTP listener" -}}
{{- end -}}
{{- end -}}
{{- if and .Values.rbac.create (not .Values.serviceAccount.create) (eq (.Values.serviceAccount.name | default "default") "default") -}}
{{- fail "serviceAccount.name: name the masters' ServiceAccount, because serviceAccount.create is false. Its Role would otherwise apply to all pods of the namespace that name no account" -}}
{{- end -}}
{{- range .Values.extraEnv -}}
{{- if and ($.Values.compaction).enabled (eq .name "REPLOG_COMPACTION_ENABLED") -}}
{{- fail "compaction.enabled: extraEnv also sets REPLOG_COMPACTION_ENABLED; remove one of them" -}}
{{- end -}}
{{- if and ($.Values.streams).producerAge (eq .name "REPLOG_STREAMS_PRODUCER_AGE") -}}
{{- fail "streams.producerAge: extraEnv also sets REPLOG_STREAMS_PRODUCER_AGE; remove one of them" -}}
{{- end -}}
{{- end -}}
{{- range $name, $value := .Values.log -}}
{{- range $.Values.extraEnv -}}
{{- if and (ne (toString $value) "") (eq .name (printf "REPLOG_LOG_%s" (upper $name))) -}}
{{- fail (printf "log.%s: extraEnv also sets %s; remove one of them" $name .name) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- range $name, $value := .Values.retention -}}
{{- range $.Values.extraEnv -}}
{{- if and $value (eq .name (printf "REPLOG_RETENTION_%s" (upper (snakecase $name)))) -}}
{{- fail (printf "retention.%s: extraEnv also sets %s; remove one of them" $name .name) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- $copies := add1 (int .Values.secondaries.replicaCount) -}}
{{- $default := toString .Values.writeConcern.default -}}
{{- if and (regexMatch "^[0-9]+$" $default) (not .Values.secondaries.autoscaling.enabled) (gt (int $default) (int $copies)) -}}
{{- fail (printf "writeConcern.default: %s copies are more than there are: 1 master and secondaries.replicaCount=%d" $default (int .Values.secondaries.replicaCount)) -}}
{{- end -}}
{{- if and .Values.secondaries.autoscaling.enabled (gt (int .Values.secondaries.autoscaling.minReplicas) (int .Values.secondaries.autoscaling.maxReplicas)) -}}
{{- fail "secondaries.autoscaling.minReplicas: must not be above maxReplicas" -}}
{{- end -}}
{{- /* The lowest limits in Mi with which idle nodes have run: the kernel killed a master with 128Mi, and a secondary with 112Mi. */ -}}
{{- range $name, $least := dict "master" 144 "secondaries" 128 -}}
{{- $resources := (get $.Values $name).resources -}}
{{- /* Kubernetes reads a limit of 0 as none. */ -}}
{{- $given := dig "limits" "memory" "0" $resources | toString -}}
{{- $givenBytes := include "replog.bytes" $given | int64 -}}
{{- if and (gt $givenBytes 0) (lt $givenBytes (mul $least 1048576)) -}}
{{- fail (printf "%s.resources.limits.memory: %s is too little, because even an idle node needs %dMi. Give it at least 256Mi; the default is 1Gi" $name $given $least) -}}
{{- end -}}
{{- $request := dig "requests" "memory" "0" $resources | toString -}}
{{- $limit := dig "limits" "memory" $request $resources | toString -}}
{{- if gt (include "replog.bytes" $request | int64) (include "replog.bytes" $limit | int64) -}}
{{- fail (printf "%s.resources: requests.memory (%s) must not be above limits.memory (%s)" $name $request $limit) -}}
{{- end -}}
{{- end -}}
{{- if ne (empty .Values.evidence.existingSecret) (empty .Values.evidence.ringConfigMap) -}}
{{- fail "evidence: existingSecret goes with ringConfigMap; a node signs only what the others can check" -}}
{{- end -}}
{{- if and .Values.tls.caSecret (not .Values.tls.existingSecret) -}}
{{- fail "tls.caSecret: needs tls.existingSecret with the nodes' certificate" -}}
{{- end -}}
{{- if and .Values.tls.certManager .Values.tls.existingSecret -}}
{{- fail "tls: certManager makes the Secret that existingSecret would name; give one of them" -}}
{{- end -}}
{{- if .Values.evidence.existingSecret -}}
{{- if gt (int .Values.master.replicaCount) 1 -}}
{{- fail "evidence.existingSecret: needs master.replicaCount=1; with more a master has the name of its pod, for which nobody can make a key beforehand" -}}
{{- end -}}
{{- if .Values.secondaries.autoscaling.enabled -}}
{{- fail "evidence.existingSecret: does not go with secondaries.autoscaling; the nodes that have keys are the same for the cluster's life" -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* The bytes of a Kubernetes quantity. The Kubernetes API changes the notation, for example from 1024Mi to 1Gi. */}}
{{- define "replog.bytes" -}}
{{- $unit := regexFind "[A-Za-z]*$" . -}}
{{- $factors := dict "" 1 "m" 0.001 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 "Pi" 1125899906842624 -}}
{{- mulf (trimSuffix $unit .) (get $factors $unit) | ceil | int64 -}}
{{- end -}}

{{/* True if every client needs a token and TLS. Only then may the release be exposed. */}}
{{- define "replog.tokens" -}}{{ if or .Values.security.enabled .Values.auth.existingSecret }}true{{ end }}{{- end -}}

{{/*
True if other pods need a token, but a port-forward needs none, which is the default. Values that --reuse-values has
taken from 0.11.0 lack podTokens, so that release stays as it is. Settings of the user's own in extraEnv also stay as they are.
*/}}
{{- define "replog.podTokens" -}}
{{- $isOn := and .Values.security.podTokens .Values.security.nodes (not .Values.security.allowAnonymous) (not (include "replog.tokens" .)) -}}
{{- range .Values.extraEnv }}{{ $isOn = and $isOn (not (has .name (list "REPLOG_AUTH_TOKENS_FILE" "REPLOG_AUTH_ALLOW_ANONYMOUS"))) }}{{ end -}}
{{- if $isOn }}true{{ end -}}
{{- end -}}

{{/*
True if a role's pods require a token also from loopback in spite of replog.podTokens, given that role's values ("role").
A sidecar may be a proxy, whose requests a node cannot tell from those of a port-forward. An init container that restarts is a sidecar too.
*/}}
{{- define "replog.sharesLoopback" -}}
{{- $hasSidecars := .role.sidecars -}}
{{- range .role.initContainers }}{{ $hasSidecars = or $hasSidecars (eq (toString .restartPolicy) "Always") }}{{ end -}}
{{- if and $hasSidecars (include "replog.podTokens" .root) }}true{{ end -}}
{{- end -}}

{{/* True if a client in another pod needs a token. */}}
{{- define "replog.anyTokens" -}}{{ or (include "replog.tokens" .) (include "replog.podTokens" .) }}{{- end -}}

{{/*
The label of masters that require tokens. During the upgrade that turns tokens on, the old masters still run without
tokens. The Service and the open NetworkPolicy select this label, so that they never expose such a master.
*/}}
{{- define "replog.tokensLabel" -}}replog.io/tokens: "true"{{- end -}}

{{/* Rejects an upgrade that drops replog.tokens from an existing StatefulSet ("live") by omission, also for replog.podTokens. */}}
{{- define "replog.checkTokens" -}}
{{- if not (or (include "replog.tokens" .root) .root.Values.security.allowAnonymous) -}}
{{- range dig "spec" "template" "spec" "containers" list .live -}}
{{- $isStrict := true -}}
{{- range .env }}{{ $isStrict = and $isStrict (ne .name "REPLOG_AUTH_OPEN_LOOPBACK") }}{{ end -}}
{{- range .env -}}
{{- if and $isStrict (eq .name "REPLOG_AUTH_TOKENS_FILE") (not (has . $.root.Values.extraEnv)) -}}
{{- fail "security.enabled: this release requires tokens, and the upgrade would turn them off. Use --reuse-values, or repeat the values of the installation. To turn tokens off, set security.allowAnonymous=true for one upgrade; this value also opens the masters to all namespaces, unless you set networkPolicy.clients" -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/*
Rejects an upgrade that returns from the user's Secret, or from certificates, to the chart's Secret by omission. This
Secret may still exist, with secrets that the user has replaced because they leaked. A release without this
Secret would drop its certificates for the user's cluster secret, or for no authentication at all.
*/}}
{{- define "replog.checkSecret" -}}
{{- if include "replog.ownSecret" .root -}}
{{- $own := include "replog.secret" .root -}}
{{- range dig "spec" "template" "spec" "volumes" list .live -}}
{{- if and (eq .name "auth") (ne (dig "secret" "secretName" $own .) $own) (lookup "v1" "Secret" $.root.Release.Namespace $own) -}}
{{- fail (printf "auth.existingSecret: this release uses the Secret %s, and the upgrade would switch to %s, which has earlier secrets. Use --reuse-values, or repeat the value. To switch, first delete the Secret %s; the chart then makes new secrets" .secret.secretName $own $own) -}}
{{- end -}}
{{- if and (eq .name "tls") (not (include "replog.tlsSecret" $.root)) (lookup "v1" "Secret" $.root.Release.Namespace $own) -}}
{{- fail (printf "tls: the nodes of this release have certificates, and the upgrade would switch to the cluster secret in %s, which may be an earlier one. Use --reuse-values, or repeat tls.certManager or tls.existingSecret. To switch, first delete the Secret %s; the chart then makes new secrets" $own $own) -}}
{{- end -}}
{{- end -}}
{{- else if not (include "replog.tlsSecret" .root) -}}
{{- $extra := list }}{{ range .root.Values.extraVolumes }}{{ $extra = append $extra .name }}{{ end -}}
{{- range dig "spec" "template" "spec" "volumes" list .live -}}
{{- if and (eq .name "tls") .secret (not (has "tls" $extra)) (lookup "v1" "Secret" $.root.Release.Namespace (dig "secret" "secretName" "" .)) -}}
{{- fail (printf "tls: the nodes of this release have certificates, and the upgrade would remove them. Use --reuse-values, or repeat tls.certManager or tls.existingSecret. To remove them, first delete the Secret %s, and before it cert-manager's Certificate" .secret.secretName) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* The Secret with the nodes' certificate. Empty if the nodes issue certificates with the cluster secret. */}}
{{- define "replog.tlsSecret" -}}
{{- if .Values.tls.certManager }}{{ include "replog.fullname" . }}-node{{ else }}{{ .Values.tls.existingSecret }}{{ end -}}
{{- end -}}

{{/*
True unless the user creates the Secret of replog.ownSecret. Values that --reuse-values has taken from a chart before 0.13.0
lack createSecret.
*/}}
{{- define "replog.createsSecret" -}}{{ if ne (toString .Values.auth.createSecret) "false" }}true{{ end }}{{- end -}}

{{/* True if the Secret with the cluster secret and the tokens has the chart's name for it, PREFIX-security. */}}
{{- define "replog.ownSecret" -}}
{{- if and (not .Values.auth.existingSecret) (or .Values.security.enabled .Values.security.nodes) }}true{{ end -}}
{{- end -}}

{{/* The Secret with the cluster secret and the tokens; empty if the release has none. */}}
{{- define "replog.secret" -}}
{{- if .Values.auth.existingSecret -}}
{{- .Values.auth.existingSecret -}}
{{- else if include "replog.ownSecret" . -}}
{{- include "replog.fullname" . }}-security
{{- end -}}
{{- end -}}

{{/* True if clients must use TLS. Nodes use TLS between them if they have a cluster secret or a certificate. */}}
{{- define "replog.tls" -}}{{ if or (include "replog.tokens" .) (include "replog.tlsSecret" .) }}true{{ end }}{{- end -}}

{{- define "replog.scheme" -}}{{ if include "replog.tls" . }}https{{ else }}http{{ end }}{{- end -}}

{{/*
The host name by which a command in a pod reaches the pod's own node. The user's certificate contains the names of the
Services, but perhaps not 127.0.0.1, so the pod resolves one of these names to itself (replog.placement).
*/}}
{{- define "replog.ownHost" -}}
{{- if .Values.tls.existingSecret }}{{ include "replog.fullname" . }}-read{{ else }}127.0.0.1{{ end -}}
{{- end -}}

{{/*
The DNS names by which clients in the Kubernetes cluster reach the nodes in a namespace, separated by commas. A pod takes
its own namespace, which differs from the release's if a backup tool has copied the objects.
*/}}
{{- define "replog.names" -}}
{{- $names := list -}}
{{- $namespace := .namespace -}}
{{- $name := include "replog.fullname" .root -}}
{{- range list $name (printf "%s-read" $name) -}}
{{- $names = concat $names (list . (printf "%s.%s" . $namespace) (printf "%s.%s.svc" . $namespace) (printf "%s.%s.svc.cluster.local" . $namespace)) -}}
{{- end -}}
{{- join "," $names -}}
{{- end -}}

{{/*
Environment variables with which replog commands authenticate. They refer to files of replog.trustMounts. A command in a
node's pod also gets the token with replog.podTokens, because `status`, `append` and `recover` ask other nodes.
*/}}
{{- define "replog.clientEnv" -}}
{{- if include "replog.anyTokens" . }}
- name: REPLOG_TOKEN_FILE
  value: /etc/replog/auth/client-token
{{- end }}
{{- if include "replog.tlsSecret" . }}
- name: REPLOG_TLS_CA_FILE
  value: /etc/replog/{{ if .Values.tls.caSecret }}ca{{ else }}tls{{ end }}/ca.crt
{{- else if include "replog.secret" . }}
- name: REPLOG_CLUSTER_SECRET_FILE
  value: /etc/replog/auth/cluster-secret
{{- end }}
{{- end -}}

{{/* Mounts the Secrets as directories, because Kubernetes does not update files mounted with subPath. */}}
{{- define "replog.trustMounts" -}}
{{- if include "replog.secret" . }}
- name: auth
  mountPath: /etc/replog/auth
  readOnly: true
{{- end }}
{{- if .Values.auth.jwtSecret }}
- name: jwt
  mountPath: /etc/replog/jwt
  readOnly: true
{{- end }}
{{- if include "replog.tlsSecret" . }}
- name: tls
  mountPath: /etc/replog/tls
  readOnly: true
{{- end }}
{{- if .Values.tls.caSecret }}
- name: tls-ca
  mountPath: /etc/replog/ca
  readOnly: true
{{- end }}
{{- end -}}

{{- define "replog.trustVolumes" -}}
{{- with include "replog.secret" . }}
- name: auth
  secret:
    secretName: {{ toYaml . }}
    defaultMode: 0440
{{- end }}
{{- with .Values.auth.jwtSecret }}
- name: jwt
  secret:
    secretName: {{ quote . }}
    defaultMode: 0440
    items: [{key: jwt-secret, path: jwt-secret}]
{{- end }}
{{- with include "replog.tlsSecret" . }}
- name: tls
  secret:
    secretName: {{ toYaml . }}
    defaultMode: 0440
{{- end }}
{{- with .Values.tls.caSecret }}
- name: tls-ca
  secret:
    secretName: {{ toYaml . }}
    defaultMode: 0440
    items: [{key: ca.crt, path: ca.crt}]
{{- end }}
{{- end -}}

{{/*
Mounts the keys that sign evidence. All pods of a workload have the same template and the same volume.
subPathExpr selects the key file by the node's id, so a pod sees only its own key.
*/}}
{{- define "replog.evidenceMounts" -}}
{{- if .Values.evidence.existingSecret -}}
- name: evidence-ring
  mountPath: /etc/replog/evidence/ring
  readOnly: true
- name: evidence-keys
  mountPath: /etc/replog/evidence/node.key
  subPathExpr: $(REPLOG_ID).key
  readOnly: true
{{- end -}}
{{- end -}}

{{- define "replog.evidenceVolumes" -}}
{{- if .Values.evidence.existingSecret -}}
- name: evidence-ring
  configMap:
    name: {{ .Values.evidence.ringConfigMap | toYaml }}
- name: evidence-keys
  secret:
    secretName: {{ .Values.evidence.existingSecret | toYaml }}
    defaultMode: 0440
{{- end -}}
{{- end -}}

{{/* The defaults comply with the restricted Pod Security Standard. A field that is null is left out. */}}
{{- define "replog.podSecurityContext" -}}
{{- $context := dict -}}
{{- range $name, $value := .Values.podSecurityContext -}}
{{- if not (kindIs "invalid" $value) }}{{ $_ := set $context $name $value }}{{ end -}}
{{- end -}}
{{- if .Values.openShift }}{{ $context = omit $context "runAsUser" "runAsGroup" "fsGroup" }}{{ end -}}
{{- toYaml $context -}}
{{- end -}}

{{/* A size as replog reads it. Also takes a number, and Kubernetes' 10Gi for 10GiB. */}}
{{- define "replog.size" -}}
{{- regexReplaceAll "i$" (ternary (int64 .) . (kindIs "float64" .) | toString) "iB" -}}
{{- end -}}

{{- define "replog.securityContext" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities:
  drop: [ALL]
{{- end -}}

{{/*
The host names of the client Services in the Kubernetes cluster, separated by commas. SERVICE.NAMESPACE is left out: in
a namespace such as "tools" it is also a public domain, whose owner could reach a port-forward by DNS rebinding.
*/}}
{{- define "replog.serviceHosts" -}}
{{- $namespace := "$(POD_NAMESPACE)" -}}
{{- $names := list -}}
{{- range list "" "-read" -}}
{{- $service := printf "%s%s" (include "replog.fullname" $) . -}}
{{- $full := printf "%s.%s" $service $namespace -}}
{{- $names = concat $names (list $service (printf "%s.svc" $full) (printf "%s.svc.cluster.local" $full)) -}}
{{- end -}}
{{- join "," $names -}}
{{- end -}}

{{/* Environment variables of every node. */}}
{{- define "replog.env" -}}
- name: POD_NAME
  valueFrom:
    fieldRef:
      fieldPath: metadata.name
- name: POD_NAMESPACE
  valueFrom:
    fieldRef:
      fieldPath: metadata.namespace
- name: REPLOG_HOST
  value: "0.0.0.0"
- name: REPLOG_PORT
  value: "8080"
- name: REPLOG_DATA
  value: /data
- name: REPLOG_WRITE_CONCERN_DEFAULT
  value: {{ toString .Values.writeConcern.default | quote }}
- name: REPLOG_WRITE_CONCERN_JOURNAL
  value: {{ .Values.writeConcern.journal | quote }}
- name: REPLOG_QUORUM_APPEND_ENABLED
  value: {{ .Values.quorumAppend.enabled | quote }}
- name: REPLOG_FAULTS_ENABLED
  value: {{ .Values.faults.enabled | quote }}
{{- with include "replog.compaction" . }}
- name: REPLOG_COMPACTION_ENABLED
  value: {{ quote . }}
{{- end }}
{{- with (.Values.streams).producerAge }}
- name: REPLOG_STREAMS_PRODUCER_AGE
  value: {{ quote . }}
{{- end }}
{{- range $name, $value := .Values.log }}
{{- /* YAML reads a bare off as false */}}
{{- with ternary "off" $value (kindIs "bool" $value) }}
- name: REPLOG_LOG_{{ upper $name }}
  value: {{ quote . }}
{{- end }}
{{- end }}
{{- with (.Values.retention).bytes }}
- name: REPLOG_RETENTION_BYTES
  value: {{ include "replog.size" . | quote }}
{{- end }}
{{- with (.Values.retention).age }}
- name: REPLOG_RETENTION_AGE
  value: {{ quote . }}
{{- end }}
{{- with (.Values.retention).absentAfter }}
- name: REPLOG_RETENTION_ABSENT_AFTER
  value: {{ quote . }}
{{- end }}
{{- /* A Service balances only new connections. */}}
{{- $setsAge := true }}
{{- range .Values.extraEnv }}{{ $setsAge = and $setsAge (ne .name "REPLOG_HTTP_MAX_CONNECTION_AGE") }}{{ end }}
{{- if $setsAge }}
- name: REPLOG_HTTP_MAX_CONNECTION_AGE
  value: 2m
{{- end }}
{{- /* kubectl shows the exit code 143 as an error. */}}
- name: REPLOG_KUBERNETES_EXIT_ZERO
  value: "true"
{{- with .Values.http.origins }}
- name: REPLOG_HTTP_ORIGINS
  value: {{ join "," . | quote }}
{{- end }}
{{- with .Values.http.hosts }}
- name: REPLOG_HTTP_HOSTS
  value: {{ concat . (list ($.Values.ingress).host) (($.Values.httpRoute).hostnames | default list) (include "replog.serviceHosts" $ | splitList ",") | compact | uniq | join "," | quote }}
{{- end }}
{{- if and .Values.auth.jwtSecret (not (include "replog.tokens" .)) }}
{{- fail "auth.jwtSecret requires security.enabled or auth.existingSecret, because the users' tokens need TLS" }}
{{- end }}
{{- if include "replog.anyTokens" . }}
- name: REPLOG_AUTH_TOKENS_FILE
  value: /etc/replog/auth/tokens
- name: REPLOG_AUTH_OPEN_METRICS
  value: {{ .Values.auth.openMetrics | quote }}
{{- if .Values.auth.jwtSecret }}
- name: REPLOG_AUTH_JWT_SECRET_FILE
  value: /etc/replog/jwt/jwt-secret
{{- end }}
{{- if include "replog.podTokens" . }}
- name: REPLOG_AUTH_OPEN_LOOPBACK
  value: "true"
- name: REPLOG_AUTH_KUBERNETES_SECRET
  value: {{ include "replog.secret" . }}
{{- end }}
{{- else if .Values.security.allowAnonymous }}
- name: REPLOG_AUTH_ALLOW_ANONYMOUS
  value: "true"
{{- end }}
{{- if include "replog.tlsSecret" . }}
- name: REPLOG_TLS_CERTIFICATE_FILE
  value: /etc/replog/tls/tls.crt
- name: REPLOG_TLS_KEY_FILE
  value: /etc/replog/tls/tls.key
{{- else if include "replog.secret" . }}
- name: REPLOG_TLS_REQUIRED
  value: {{ include "replog.tls" . | default "false" | quote }}
- name: REPLOG_TLS_NAMES
  value: {{ include "replog.names" (dict "root" . "namespace" "$(POD_NAMESPACE)") }}
{{- end }}
# for replog commands run with `kubectl exec`
- name: REPLOG_URL
  value: {{ include "replog.scheme" . }}://{{ include "replog.ownHost" . }}:8080
{{- if .Values.evidence.existingSecret }}
- name: REPLOG_EVIDENCE_RING
  value: /etc/replog/evidence/ring
- name: REPLOG_EVIDENCE_KEY_FILE
  value: /etc/replog/evidence/node.key
{{- end }}
{{- with include "replog.clientEnv" . | trim }}
{{ . }}
{{- end }}
{{- with include "replog.archiveEnv" . | trim }}
{{ . }}
{{- end }}
{{- with .Values.extraEnv }}
{{ toYaml . }}
{{- end }}
{{- end -}}

{{/*
Startup: the node has opened its log and responds. Liveness: the node's own threads work; peers do not
matter. Readiness: a secondary has caught up since its start; a master has the log, and has led or
known the active master since its start, or has waited 10 s for one.
*/}}
{{- define "replog.probes" -}}
startupProbe:
  httpGet:
    path: /health/liveness
    port: http
    {{- if include "replog.tls" . }}
    scheme: HTTPS
    {{- end }}
  periodSeconds: 1
  timeoutSeconds: 5
  failureThreshold: {{ int .Values.startupProbe.failureThreshold }}
livenessProbe:
  httpGet:
    path: /health/liveness
    port: http
    {{- if include "replog.tls" . }}
    scheme: HTTPS
    {{- end }}
  periodSeconds: 10
  timeoutSeconds: 5
  failureThreshold: 6
readinessProbe:
  httpGet:
    path: /health/readiness
    port: http
    {{- if include "replog.tls" . }}
    scheme: HTTPS
    {{- end }}
  periodSeconds: 1
  timeoutSeconds: 5
  failureThreshold: 6
{{- end -}}

{{/* Keeps a pod serving for 2 s, because requests arrive until all nodes have removed the pod from its Services. */}}
{{- define "replog.preStop" -}}
lifecycle:
  preStop:
    exec:
      command: [sleep, "2"]
{{- end -}}

{{/*
Spreads masters and secondaries over Kubernetes nodes and zones, because each pod has a copy of the log.
The new pod of a single master prefers the node of the old one, which has the claim.
*/}}
{{- define "replog.placement" -}}
{{- $spread := "" -}}
{{- if .Values.affinity -}}
affinity:
  {{- toYaml .Values.affinity | nindent 2 }}
{{ else if and (eq .Values.antiAffinity "perRole") (eq .component "master") (.Values.master.autoscaling).enabled -}}
{{- $spread = include "replog.master.spread" . -}}
affinity:
  podAntiAffinity:
    # Masters from before the autoscaler keep this pod off their machines. Only with this rule does the scheduler
    # try the pod again as soon as one of them has gone, and not five minutes later.
    requiredDuringSchedulingIgnoredDuringExecution:
      - topologyKey: kubernetes.io/hostname
        labelSelector:
          matchLabels:
            {{- include "replog.selectorLabels" . | nindent 12 }}
            app.kubernetes.io/component: master
          matchExpressions:
            - {key: replog.io/shares-machine, operator: DoesNotExist}
{{ else if ne .Values.antiAffinity "none" -}}
{{- $others := include "replog.selectorLabels" . -}}
{{- if .replacesMaster }}{{ $others = printf "%s\napp.kubernetes.io/component: secondary" $others }}{{ end -}}
{{- $perRole := and (eq .Values.antiAffinity "perRole") (not .replacesMaster) -}}
{{- if $perRole }}{{ $others = printf "%s\napp.kubernetes.io/component: %s" $others .component }}{{ end -}}
affinity:
  {{- if .replacesMaster }}
  podAffinity:
    preferredDuringSchedulingIgnoredDuringExecution:
      - weight: 100
        podAffinityTerm:
          topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels:
              {{- include "replog.selectorLabels" . | nindent 14 }}
              app.kubernetes.io/component: master
  {{- end }}
  podAntiAffinity:
    {{- if or $perRole (eq .Values.antiAffinity "hard") }}
    requiredDuringSchedulingIgnoredDuringExecution:
      - topologyKey: kubernetes.io/hostname
        labelSelector:
          matchLabels:
            {{- $others | nindent 12 }}
          {{- /* The scheduler also holds this rule against new pods, so it must not match jobs and hooks. */}}
          matchExpressions:
            - {key: app.kubernetes.io/component, operator: In, values: [master, secondary]}
    {{- else }}
    preferredDuringSchedulingIgnoredDuringExecution:
      - weight: 100
        podAffinityTerm:
          topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels:
              {{- $others | nindent 14 }}
    {{- end }}
{{ end -}}
topologySpreadConstraints:
  {{- with .Values.topologySpreadConstraints }}
  {{- toYaml . | nindent 2 }}
  {{- else }}
  - maxSkew: 1
    topologyKey: topology.kubernetes.io/zone
    whenUnsatisfiable: ScheduleAnyway
    labelSelector:
      matchLabels:
        {{- include "replog.selectorLabels" . | nindent 8 }}
  {{- end }}
  {{- with $spread }}
  {{- fromJson . | list | toYaml | nindent 2 }}
  {{- end }}
{{- if .Values.tls.existingSecret }}
hostAliases:
  - ip: 127.0.0.1
    hostnames: [{{ include "replog.ownHost" . }}]
{{- end }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ toYaml . }}
{{- end }}
{{- with include "replog.pullSecrets" . | fromJsonArray }}
imagePullSecrets:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}

{{/*
"true" or "false" for REPLOG_COMPACTION_ENABLED, or nothing. --reuse-values carries false from 0.11.0, where it was the
default, so a variable in extraEnv wins over false.
*/}}
{{- define "replog.compaction" -}}
{{- $isInExtraEnv := false -}}
{{- range .Values.extraEnv -}}
{{- $isInExtraEnv = or $isInExtraEnv (eq .name "REPLOG_COMPACTION_ENABLED") -}}
{{- end -}}
{{- if and (kindIs "bool" (.Values.compaction).enabled) (not $isInExtraEnv) -}}
{{- .Values.compaction.enabled -}}
{{- end -}}
{{- end -}}
