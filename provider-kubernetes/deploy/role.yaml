# A service account with all rights that Leasehold uses, in one namespace: kubectl apply -n NAMESPACE -f role.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: leasehold
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: leasehold
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, create, patch, list, watch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: leasehold
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: leasehold
subjects:
  - kind: ServiceAccount
    name: leasehold
