# Optional, for the administrator of a cluster. It gives Leasehold's requests the priority level of leader elections, so that heartbeats do not wait
# behind other workloads on a busy API server. Put your namespace in place of "default" in both lines, and then: kubectl apply -f flow-schema.yaml
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata:
  name: leasehold
spec:
  priorityLevelConfiguration:
    name: leader-election
  matchingPrecedence: 200
  distinguisherMethod:
    type: ByUser
  rules:
    - subjects:
        - kind: ServiceAccount
          serviceAccount:
            name: leasehold
            namespace: default
      resourceRules:
        - apiGroups: [coordination.k8s.io]
          resources: [leases]
          verbs: [get, create, patch]
          namespaces: [default]
