{{- if .Values.tls.certManager }}
{{- $name := include "replog.fullname" . -}}
{{- $labels := include "replog.labels" . -}}
# A certificate authority (CA) for this release only. Nodes trust every certificate that it issues.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $name }}-self-signed
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- $labels | nindent 4 }}
    app.kubernetes.io/component: security
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-ca
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- $labels | nindent 4 }}
    app.kubernetes.io/component: security
spec:
  isCA: true
  commonName: {{ $name }} nodes
  secretName: {{ $name }}-ca
  duration: 87600h
  privateKey:
    algorithm: ECDSA
    # keep the CA's key, so that nodes with the old and the new CA certificate trust each other
    rotationPolicy: Never
  issuerRef:
    name: {{ $name }}-self-signed
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $name }}-ca
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- $labels | nindent 4 }}
    app.kubernetes.io/component: security
spec:
  ca:
    secretName: {{ $name }}-ca
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-node
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- $labels | nindent 4 }}
    app.kubernetes.io/component: security
spec:
  secretName: {{ include "replog.tlsSecret" . | toYaml }}
  dnsNames:
    {{- range splitList "," (include "replog.names" (dict "root" . "namespace" .Release.Namespace)) }}
    - {{ toYaml . }}
    {{- end }}
    - localhost
  ipAddresses: [127.0.0.1]
  usages: [digital signature, server auth, client auth]
  privateKey:
    algorithm: ECDSA
    encoding: PKCS8
    rotationPolicy: Always
  issuerRef:
    name: {{ $name }}-ca
{{- end }}
