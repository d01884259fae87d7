# Two pods run JobLeader, and one of them leads. Apply provider-kubernetes/deploy/role.yaml first.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: job-leader
spec:
  replicas: 2
  selector:
    matchLabels: {app: job-leader}
  template:
    metadata:
      labels: {app: job-leader}
    spec:
      serviceAccountName: leasehold
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: job-leader
          image: leasehold-examples:0.1.0
          args: [io.leasehold.examples.JobLeader, /work, "kubernetes:"]
          resources:
            requests: {cpu: 100m, memory: 128Mi}
            limits: {memory: 256Mi}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: work, mountPath: /work}
      volumes:
        # Each pod has its own file and gate. Put a real job's gate beside the data that all pods share.
        - {name: work, emptyDir: {}}
