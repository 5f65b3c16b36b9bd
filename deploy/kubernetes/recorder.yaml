# Records the cluster that it runs in, and shares the recording. The cluster decides what each viewer's token may read.
#
#   kubectl -n keelson port-forward deploy/keelson-recorder 8080 8081
#   the dashboard:    http://localhost:8080
#   the commands:     keelson log --recording http://localhost:8081
#
# Both listen only inside the pod, because viewers send their tokens. To publish them, see docs/history/record.md.
apiVersion: v1
kind: Namespace
metadata:
  name: keelson
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: keelson-recorder
  namespace: keelson
---
# This includes Secrets, of which it stores only the keys. With a narrower role, it records what it may read.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: keelson-recorder
rules:
  - { apiGroups: ["*"], resources: ["*"], verbs: [list, watch] }
  # The UID of this namespace identifies the cluster.
  - { apiGroups: [""], resources: [namespaces], resourceNames: [kube-system], verbs: [get] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: keelson-recorder
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: keelson-recorder }
subjects:
  - { kind: ServiceAccount, name: keelson-recorder, namespace: keelson }
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: keelson-recorder
  namespace: keelson
data:
  kubeconfig: |
    apiVersion: v1
    kind: Config
    current-context: in-cluster
    contexts:
      - name: in-cluster
        context: { cluster: in-cluster, user: recorder }
    clusters:
      - name: in-cluster
        cluster: { server: "https://kubernetes.default.svc", certificate-authority: /cluster/ca.crt }
    users:
      - name: recorder
        user: { tokenFile: /account/token }
---
# For --history-size, the current objects, and the store's log.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: keelson-recorder
  namespace: keelson
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: { storage: 4Gi }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: keelson-recorder
  namespace: keelson
  labels: { app.kubernetes.io/name: keelson-recorder }
spec:
  # One process writes a recording.
  replicas: 1
  strategy: { type: Recreate }
  selector:
    matchLabels: { app.kubernetes.io/name: keelson-recorder }
  template:
    metadata:
      labels: { app.kubernetes.io/name: keelson-recorder }
    spec:
      serviceAccountName: keelson-recorder
      # Only the recorder gets the token. The dashboard has no credentials.
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: recorder
          # Load it on every node, or push it to your registry: npm run images -- --prefix registry.example.com/keelson
          image: keelson.local/keelson:0.9.0
          args:
            - keelson
            - record
            - --kubeconfig=/config/kubeconfig
            - --listen=127.0.0.1:8081
            - --history=7d
            - --history-size=1Gi
            - /data/recording
          resources:
            requests: { cpu: 100m, memory: 300Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: sockets, mountPath: /tmp }
            - { name: config, mountPath: /config, readOnly: true }
            - { name: cluster, mountPath: /cluster, readOnly: true }
            - { name: account, mountPath: /account, readOnly: true }
        - name: dashboard
          image: keelson.local/keelson:0.9.0
          args:
            - keelson
            - dashboard
            - --public-url=http://localhost:8080
            - --port=8080
            - --server=https://kubernetes.default.svc
            - --certificate-authority=/cluster/ca.crt
            - --recording=http://127.0.0.1:8081
          resources:
            requests: { cpu: 50m, memory: 150Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: cluster, mountPath: /cluster, readOnly: true }
      volumes:
        - name: data
          persistentVolumeClaim: { claimName: keelson-recorder }
        - name: sockets
          emptyDir: {}
        - name: config
          configMap: { name: keelson-recorder }
        - name: cluster
          configMap: { name: kube-root-ca.crt }
        - name: account
          projected:
            sources:
              - serviceAccountToken: { path: token }
