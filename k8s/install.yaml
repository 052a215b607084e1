# Made from helm/replog; write it again with:
#   mvn -q -Dtest=ChartFilesTest -Dchart.files=write test
# `kubectl delete -f k8s/install.yaml` keeps the log, because the claims are not in this file.
# Secrets cannot be in a public file, so the pods wait for a Secret. These lines create it, and install:
#
# kubectl apply -f k8s/namespace.yaml
# (a=$(openssl rand -hex 20) c=$(openssl rand -hex 20) m=$(openssl rand -hex 20) r=$(openssl rand -hex 20); kubectl -n replog create -f - <<END
# apiVersion: v1
# kind: Secret
# metadata: {name: replog-security, labels: {app.kubernetes.io/name: replog, app.kubernetes.io/instance: replog}}
# stringData: {cluster-secret: "$(openssl rand -hex 24)", append-token: "$a", client-token: "$c", metrics-token: "$m", read-token: "$r",
#   tokens: "writer append $a\nadmin operate $c\nmetrics metrics $m\nreader read $r\n"}
# END
# )
# kubectl apply -f k8s/claim.yaml -f k8s/install.yaml
---
# Source: replog/templates/master-networkpolicy.yaml
# Limits which pods may connect to the masters. Outgoing connections are not limited, because the address
# and port of the Kubernetes API differ between clusters.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: replog-master
  namespace: replog
  labels:
    helm.sh/chart: replog-0.14.0
    app.kubernetes.io/name: replog
    app.kubernetes.io/instance: replog
    app.kubernetes.io/version: "0.14.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: replog
    app.kubernetes.io/component: master
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: replog
      app.kubernetes.io/instance: replog
      app.kubernetes.io/component: master
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: http
          protocol: TCP
      from:
        - podSelector: {}
---
# Source: replog/templates/secondary-networkpolicy.yaml
# Limits which pods may connect to the secondaries. The same port serves reads and /replicate;
# security.nodes restricts /replicate to nodes of the release.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: replog-secondary
  namespace: replog
  labels:
    helm.sh/chart: replog-0.14.0
    app.kubernetes.io/name: replog
    app.kubernetes.io/instance: replog
    app.kubernetes.io/version: "0.14.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: replog
    app.kubernetes.io/component: secondary
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: replog
      app.kubernetes.io/instance: replog
      app.kubernetes.io/component: secondary
  policyTypes: [Ingress, Egress]
  ingress:
    - ports:
        - port: http
          protocol: TCP
      from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: replog
              app.kubernetes.io/instance: replog
        - podSelector: {}
  egress:
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: replog
              app.kubernetes.io/instance: replog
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
---
# Source: replog/templates/master-poddisruptionbudget.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: replog-master
  namespace: replog
  labels:
    helm.sh/chart: replog-0.14.0
    app.kubernetes.io/name: replog
    app.kubernetes.io/instance: replog
    app.kubernetes.io/version: "0.14.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: replog
    app.kubernetes.io/component: master
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: replog
      app.kubernetes.io/instance: replog
      app.kubernetes.io/component: master
---
# Source: replog/templates/secondary-poddisruptionbudget.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: replog-secondary
  namespace: replog
  labels:
    helm.sh/chart: replog-0.14.0
    app.kubernetes.io/name: replog
    app.kubernetes.io/instance: replog
    app.kubernetes.io/version: "0.14.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: replog
    app.kubernetes.io/component: secondary
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: replog
      app.kubernetes.io/instance: replog
      app.kubernetes.io/component: secondary
---
# Source: replog/templates/master-serviceaccount.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: replog-master
  namespace: replog
  labels:
    helm.sh/chart: replog-0.14.0
    app.kubernetes.io/name: replog
    app.kubernetes.io/instance: replog
    app.kubernetes.io/version: "0.14.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: replog
    app.kubernetes.io/component: master
automountServiceAccountToken: false
---
# Source: replog/templates/secondary-serviceaccount.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: replog-secondary
  namespace: replog
  labels:
    helm.sh/chart: replog-0.14.0
    app.kubernetes.io/name: replog
    app.kubernetes.io/instance: replog
    app.kubernetes.io/version: "0.14.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: replog
    app.kubernetes.io/component: secondary
automountServiceAccountToken: false
---
# Source: replog/templates/master-role.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: replog-master
  namespace: replog
  labels:
    helm.sh/chart: replog-0.14.0
    app.kubernetes.io/name: replog
    app.kubernetes.io/instance: replog
    app.kubernetes.io/version: "0.14.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: replog
    app.kubernetes.io/component: master
rules:
  # addresses and machines of the pods; list and watch are not limited to one name
  - apiGroups: [""]
    resources: [endpoints]
    verbs: [list, watch]
  # desired number of secondaries
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [replog-secondary]
    verbs: [get]
  # the cluster record and, with TLS, the authority for clients; RBAC cannot limit "create" by name
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [create]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [replog-cluster]
    verbs: [get, update]
  - apiGroups: [""]
    resources: [events]
    verbs: [create]
---
# Source: replog/templates/master-rolebinding.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: replog-master
  namespace: replog
  labels:
    helm.sh/chart: replog-0.14.0
    app.kubernetes.io/name: replog
    app.kubernetes.io/instance: replog
    app.kubernetes.io/version: "0.14.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: replog
    app.kubernetes.io/component: master
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: replog-master
subjects:
  - kind: ServiceAccount
    name: replog-master
    namespace: replog
---
# Source: replog/templates/secondary-service-headless.yaml
# Gives each secondary a DNS name, also before it is ready: the master must reach it to replicate the
# log, and a secondary is ready only when it has caught up.
apiVersion: v1
kind: Service
metadata:
  name: replog-headless
  namespace: replog
  labels:
    helm.sh/chart: replog-0.14.0
    app.kubernetes.io/name: replog
    app.kubernetes.io/instance: replog
    app.kubernetes.io/version: "0.14.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: replog
    app.kubernetes.io/component: secondary
    replog.io/scrape: "true"
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: replog
    app.kubernetes.io/instance: replog
    app.kubernetes.io/component: secondary
  ports:
    - name: http
      port: 8080
      targetPort: http
---
# Source: replog/templates/secondary-service.yaml
# Routes reads to any ready secondary. A read may return a log that lags behind the master's.
apiVersion: v1
kind: Service
metadata:
  name: replog-read
  namespace: replog
  labels:
    helm.sh/chart: replog-0.14.0
    app.kubernetes.io/name: replog
    app.kubernetes.io/instance: replog
    app.kubernetes.io/version: "0.14.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: replog
    app.kubernetes.io/component: secondary
spec:
  selector:
    app.kubernetes.io/name: replog
    app.kubernetes.io/instance: replog
    app.kubernetes.io/component: secondary
  ports:
    - name: http
      port: 8080
      targetPort: http
---
# Source: replog/templates/service.yaml
apiVersion: v1
kind: Service
metadata:
  name: replog
  namespace: replog
  labels:
    helm.sh/chart: replog-0.14.0
    app.kubernetes.io/name: replog
    app.kubernetes.io/instance: replog
    app.kubernetes.io/version: "0.14.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: replog
    app.kubernetes.io/component: master
    replog.io/scrape: "true"
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: replog
    app.kubernetes.io/instance: replog
    app.kubernetes.io/component: master
  ports:
    - name: http
      port: 8080
      targetPort: http
---
# Source: replog/templates/master-deployment.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: replog-master
  namespace: replog
  labels:
    helm.sh/chart: replog-0.14.0
    app.kubernetes.io/name: replog
    app.kubernetes.io/instance: replog
    app.kubernetes.io/version: "0.14.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: replog
    app.kubernetes.io/component: master
spec:
  replicas: 1
  progressDeadlineSeconds: 14400
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 1
      # with a claim, the new pod can only become ready after the old one has released the disk
      maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: replog
      app.kubernetes.io/instance: replog
      app.kubernetes.io/component: master
  template:
    metadata:
      labels:
        replog.io/template: "e45aec0690"
        app.kubernetes.io/name: replog
        app.kubernetes.io/instance: replog
        app.kubernetes.io/component: master
      annotations:
        kubectl.kubernetes.io/default-container: replog
    spec:
      serviceAccountName: replog-master
      # the master finds the secondaries through the Kubernetes API
      automountServiceAccountToken: true
      # a Service named replog would set REPLOG_PORT=tcp://...
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      securityContext:
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 10001
        runAsNonRoot: true
        runAsUser: 10001
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: replog
                    app.kubernetes.io/instance: replog
                    app.kubernetes.io/component: master
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: replog
                    app.kubernetes.io/instance: replog
                    app.kubernetes.io/component: secondary
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: replog
              app.kubernetes.io/instance: replog
      containers:
        - name: replog
          image: "replog:0.14.0"
          imagePullPolicy: IfNotPresent
          args: [master]
          env:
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
              value: "all"
            - name: REPLOG_WRITE_CONCERN_JOURNAL
              value: "true"
            - name: REPLOG_QUORUM_APPEND_ENABLED
              value: "true"
            - name: REPLOG_FAULTS_ENABLED
              value: "false"
            - name: REPLOG_HTTP_MAX_CONNECTION_AGE
              value: 2m
            - name: REPLOG_KUBERNETES_EXIT_ZERO
              value: "true"
            - name: REPLOG_AUTH_TOKENS_FILE
              value: /etc/replog/auth/tokens
            - name: REPLOG_AUTH_OPEN_METRICS
              value: "false"
            - name: REPLOG_AUTH_OPEN_LOOPBACK
              value: "true"
            - name: REPLOG_AUTH_KUBERNETES_SECRET
              value: replog-security
            - name: REPLOG_TLS_REQUIRED
              value: "false"
            - name: REPLOG_TLS_NAMES
              value: replog,replog.$(POD_NAMESPACE),replog.$(POD_NAMESPACE).svc,replog.$(POD_NAMESPACE).svc.cluster.local,replog-read,replog-read.$(POD_NAMESPACE),replog-read.$(POD_NAMESPACE).svc,replog-read.$(POD_NAMESPACE).svc.cluster.local
            # for replog commands run with `kubectl exec`
            - name: REPLOG_URL
              value: http://127.0.0.1:8080
            - name: REPLOG_TOKEN_FILE
              value: /etc/replog/auth/client-token
            - name: REPLOG_CLUSTER_SECRET_FILE
              value: /etc/replog/auth/cluster-secret
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            - name: REPLOG_ID
              # with several masters, each pod is a node with its own id and disk
              value: "master-0"
            - name: REPLOG_ADVERTISED_HOST
              # not a URL, because only an IPv6 address needs brackets
              value: $(POD_IP)
            - name: REPLOG_KUBERNETES_REPLACED_WITHIN
              value: 15s
            - name: REPLOG_DELAY
              value: "0"
            - name: REPLOG_KUBERNETES_ENABLED
              value: "true"
            - name: REPLOG_KUBERNETES_EPHEMERAL_DISK
              value: "false"
            - name: REPLOG_KUBERNETES_STATEFUL_SET
              value: replog-secondary
            - name: REPLOG_KUBERNETES_SERVICE
              value: replog-headless
            - name: REPLOG_KUBERNETES_CLIENT_SERVICE
              value: replog
            - name: REPLOG_KUBERNETES_RECORD
              value: replog-cluster
          ports:
            - name: http
              containerPort: 8080
          startupProbe:
            httpGet:
              path: /health/liveness
              port: http
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 10800
          livenessProbe:
            httpGet:
              path: /health/liveness
              port: http
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /health/readiness
              port: http
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 6
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 100m
              memory: 256Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /data
            - name: tmp
              mountPath: /tmp
            - name: auth
              mountPath: /etc/replog/auth
              readOnly: true
      volumes:
        - name: data
          persistentVolumeClaim:
            claimName: replog-master
        - name: tmp
          emptyDir:
            sizeLimit: 64Mi
        - name: auth
          secret:
            secretName: replog-security
            defaultMode: 0440
---
# Source: replog/templates/secondary-statefulset.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: replog-secondary
  namespace: replog
  labels:
    helm.sh/chart: replog-0.14.0
    app.kubernetes.io/name: replog
    app.kubernetes.io/instance: replog
    app.kubernetes.io/version: "0.14.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: replog
    app.kubernetes.io/component: secondary
spec:
  replicas: 2
  serviceName: replog-headless
  # start all pods at once, so that a pod that cannot start does not block the others
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
    rollingUpdate:
      # No maxUnavailable: 1 is the default, and most API servers drop the field, which Argo CD reports as a difference.
      partition: 0
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels:
      app.kubernetes.io/name: replog
      app.kubernetes.io/instance: replog
      app.kubernetes.io/component: secondary
  template:
    metadata:
      labels:
        app.kubernetes.io/name: replog
        app.kubernetes.io/instance: replog
        app.kubernetes.io/component: secondary
      annotations:
        kubectl.kubernetes.io/default-container: replog
    spec:
      serviceAccountName: replog-secondary
      # secondaries do not use the Kubernetes API
      automountServiceAccountToken: false
      # a Service named replog would set REPLOG_PORT=tcp://...
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      securityContext:
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 10001
        runAsNonRoot: true
        runAsUser: 10001
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: replog
                    app.kubernetes.io/instance: replog
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: replog
              app.kubernetes.io/instance: replog
      containers:
        - name: replog
          image: "replog:0.14.0"
          imagePullPolicy: IfNotPresent
          args: [secondary]
          env:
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
              value: "all"
            - name: REPLOG_WRITE_CONCERN_JOURNAL
              value: "true"
            - name: REPLOG_QUORUM_APPEND_ENABLED
              value: "true"
            - name: REPLOG_FAULTS_ENABLED
              value: "false"
            - name: REPLOG_HTTP_MAX_CONNECTION_AGE
              value: 2m
            - name: REPLOG_KUBERNETES_EXIT_ZERO
              value: "true"
            - name: REPLOG_AUTH_TOKENS_FILE
              value: /etc/replog/auth/tokens
            - name: REPLOG_AUTH_OPEN_METRICS
              value: "false"
            - name: REPLOG_AUTH_OPEN_LOOPBACK
              value: "true"
            - name: REPLOG_AUTH_KUBERNETES_SECRET
              value: replog-security
            - name: REPLOG_TLS_REQUIRED
              value: "false"
            - name: REPLOG_TLS_NAMES
              value: replog,replog.$(POD_NAMESPACE),replog.$(POD_NAMESPACE).svc,replog.$(POD_NAMESPACE).svc.cluster.local,replog-read,replog-read.$(POD_NAMESPACE),replog-read.$(POD_NAMESPACE).svc,replog-read.$(POD_NAMESPACE).svc.cluster.local
            # for replog commands run with `kubectl exec`
            - name: REPLOG_URL
              value: http://127.0.0.1:8080
            - name: REPLOG_TOKEN_FILE
              value: /etc/replog/auth/client-token
            - name: REPLOG_CLUSTER_SECRET_FILE
              value: /etc/replog/auth/cluster-secret
            - name: POD_INDEX
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
            - name: REPLOG_ID
              value: secondary-$(POD_INDEX)
            - name: REPLOG_ADVERTISE
              value: http://$(POD_NAME).replog-headless.$(POD_NAMESPACE).svc:8080
            # A stopping secondary asks the master whether the StatefulSet was scaled down. If so, it keeps
            # running until the master has removed it from the configuration.
            - name: REPLOG_KUBERNETES_ENABLED
              value: "true"
            - name: REPLOG_KUBERNETES_LEAVE_WITHIN
              value: 45s
          ports:
            - name: http
              containerPort: 8080
          startupProbe:
            httpGet:
              path: /health/liveness
              port: http
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 10800
          livenessProbe:
            httpGet:
              path: /health/liveness
              port: http
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /health/readiness
              port: http
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 6
          lifecycle:
            preStop:
              exec:
                command: [sleep, "2"]
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 100m
              memory: 256Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /data
            - name: tmp
              mountPath: /tmp
            - name: auth
              mountPath: /etc/replog/auth
              readOnly: true
      volumes:
        - name: tmp
          emptyDir:
            sizeLimit: 64Mi
        - name: auth
          secret:
            secretName: replog-security
            defaultMode: 0440
  volumeClaimTemplates:
    # The API server adds apiVersion and kind, and Argo CD would report them as a difference.
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        labels:
          app.kubernetes.io/name: replog
          app.kubernetes.io/instance: replog
          app.kubernetes.io/component: secondary
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 1Gi
