# A store of three members in a Kubernetes cluster. Its certificates are in the Secrets keelson-store-server and
# keelson-store-peer, each with ca.crt, tls.crt and tls.key: certificates.yaml has cert-manager make them.
# Clients reach it at https://keelson-store-client.keelson.svc:2379.
apiVersion: v1
kind: Namespace
metadata:
  name: keelson
---
# Members find each other here, also while they start.
apiVersion: v1
kind: Service
metadata:
  name: keelson-store
  namespace: keelson
  labels: { app.kubernetes.io/name: keelson-store }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: keelson-store }
  ports:
    - { name: client, port: 2379 }
    - { name: peer, port: 2380 }
---
apiVersion: v1
kind: Service
metadata:
  name: keelson-store-client
  namespace: keelson
  labels: { app.kubernetes.io/name: keelson-store }
spec:
  selector: { app.kubernetes.io/name: keelson-store }
  ports:
    - { name: client, port: 2379 }
---
# A quorum is two of the three members.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: keelson-store
  namespace: keelson
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: keelson-store }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: keelson-store
  namespace: keelson
  labels: { app.kubernetes.io/name: keelson-store }
spec:
  serviceName: keelson-store
  # Further members are added as to any etcd: first `etcdctl member add`, then a pod.
  replicas: 3
  # Bootstrapping needs a quorum, so the pods start in parallel.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app.kubernetes.io/name: keelson-store }
  template:
    metadata:
      labels: { app.kubernetes.io/name: keelson-store }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app.kubernetes.io/name: keelson-store }
      containers:
        - name: store
          # Load it on every node, or push it to your registry: npm run images -- --prefix registry.example.com/keelson
          image: keelson.local/keelson-store:0.9.0
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
          args:
            - --name=$(POD_NAME)
            - --data-dir=/data/store
            - --initial-cluster=keelson-store-0=https://keelson-store-0.keelson-store.keelson.svc:2380,keelson-store-1=https://keelson-store-1.keelson-store.keelson.svc:2380,keelson-store-2=https://keelson-store-2.keelson-store.keelson.svc:2380
            - --initial-advertise-peer-urls=https://$(POD_NAME).keelson-store.keelson.svc:2380
            - --advertise-client-urls=https://$(POD_NAME).keelson-store.keelson.svc:2379
            - --listen-peer-urls=https://0.0.0.0:2380
            - --listen-client-urls=https://0.0.0.0:2379
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --cert-file=/certificates/server/tls.crt
            - --key-file=/certificates/server/tls.key
            - --trusted-ca-file=/certificates/server/ca.crt
            - --client-cert-auth
            - --peer-cert-file=/certificates/peer/tls.crt
            - --peer-key-file=/certificates/peer/tls.key
            - --peer-trusted-ca-file=/certificates/peer/ca.crt
            - --peer-client-cert-auth
          ports:
            - { name: client, containerPort: 2379 }
            - { name: peer, containerPort: 2380 }
            - { name: metrics, containerPort: 2381 }
          # The first start waits for other members and their names.
          startupProbe:
            httpGet: { path: /livez, port: metrics }
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet: { path: /livez, port: metrics }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: metrics }
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            requests: { cpu: 100m, memory: 256Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: server-certificate, mountPath: /certificates/server, readOnly: true }
            - { name: peer-certificate, mountPath: /certificates/peer, readOnly: true }
      volumes:
        - name: server-certificate
          secret: { secretName: keelson-store-server, defaultMode: 0440 }
        - name: peer-certificate
          secret: { secretName: keelson-store-peer, defaultMode: 0440 }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 8Gi }
