# Three members of a Raft group. README.md says what to prepare.
apiVersion: v1
kind: Service
metadata:
  name: leasehold
  labels: {app: leasehold}
spec:
  clusterIP: None
  # Members must find each other before they are ready.
  publishNotReadyAddresses: true
  selector: {app: leasehold}
  ports:
    - {name: raft, port: 9701}
    - {name: health, port: 9702}
---
# One file for each pod. A member that replaces another one in the same pod gets a new id.
apiVersion: v1
kind: ConfigMap
metadata:
  name: leasehold
  labels: {app: leasehold}
data:
  leasehold-0.conf: |
    id=n1
    peers=n1=leasehold-0.leasehold:9701,n2=leasehold-1.leasehold:9701,n3=leasehold-2.leasehold:9701
  leasehold-1.conf: |
    id=n2
    peers=n1=leasehold-0.leasehold:9701,n2=leasehold-1.leasehold:9701,n3=leasehold-2.leasehold:9701
  leasehold-2.conf: |
    id=n3
    peers=n1=leasehold-0.leasehold:9701,n2=leasehold-1.leasehold:9701,n3=leasehold-2.leasehold:9701
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: leasehold
  labels: {app: leasehold}
spec:
  serviceName: leasehold
  replicas: 3
  # A new group forms only when all members run.
  podManagementPolicy: Parallel
  # An upgrade restarts one member after the other, and waits until each is ready.
  updateStrategy: {type: RollingUpdate}
  minReadySeconds: 10
  selector:
    matchLabels: {app: leasehold}
  template:
    metadata:
      labels: {app: leasehold}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      # Never two members on one node.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app: leasehold}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: leasehold}
      containers:
        - name: member
          image: leasehold:0.1.0
          args: [raft, start]
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: LEASEHOLD_RAFT_CONFIG, value: /etc/leasehold/$(POD_NAME).conf}
            - {name: LEASEHOLD_RAFT_DIRECTORY, value: /var/lib/leasehold/raft}
            - {name: LEASEHOLD_RAFT_LISTEN, value: "$(POD_IP):9701"}
            - {name: LEASEHOLD_RAFT_HEALTH, value: "$(POD_IP):9702"}
            - {name: LEASEHOLD_RAFT_TLS, value: "on"}
            - {name: LEASEHOLD_RAFT_TLS_CA, value: /etc/leasehold-tls/ca.crt}
            - {name: LEASEHOLD_RAFT_TLS_CERT, value: /etc/leasehold-tls/tls.crt}
            - {name: LEASEHOLD_RAFT_TLS_KEY, value: /etc/leasehold-tls/tls.key}
          ports:
            - {name: raft, containerPort: 9701}
            - {name: health, containerPort: 9702}
          # With many keys, a member reads for a while before it answers.
          startupProbe:
            httpGet: {path: /live, port: health}
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet: {path: /live, port: health}
            timeoutSeconds: 3
          readinessProbe:
            httpGet: {path: /ready, port: health}
            periodSeconds: 5
            timeoutSeconds: 3
          resources:
            requests: {cpu: 250m, memory: 1Gi}
            limits: {memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/leasehold}
            - {name: config, mountPath: /etc/leasehold, readOnly: true}
            - {name: tls, mountPath: /etc/leasehold-tls, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: config
          configMap: {name: leasehold}
        - name: tls
          secret: {secretName: leasehold-tls, defaultMode: 288} # 0440
        - name: tmp
          emptyDir: {sizeLimit: 64Mi}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 5Gi}
---
# Kubernetes may not take away two members at the same time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: leasehold
  labels: {app: leasehold}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: leasehold}
---
# Members talk to each other. Pods with the label leasehold-client get leases. Prometheus reads /metrics.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: leasehold
  labels: {app: leasehold}
spec:
  podSelector:
    matchLabels: {app: leasehold}
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: raft
      from:
        - podSelector:
            matchLabels: {app: leasehold}
        - podSelector:
            matchLabels: {leasehold-client: "true"}
          namespaceSelector: {}
    - ports:
        - port: health
      from:
        - podSelector:
            matchLabels: {app.kubernetes.io/name: prometheus}
          namespaceSelector: {}
