# A control plane on this machine: store, API server, scheduler and controller manager. It has no nodes. Make the image first:
# npm run images
#   docker compose -f deploy/compose/control-plane.yaml up -d
#   docker compose -f deploy/compose/control-plane.yaml cp apiserver:/etc/kubernetes/super-admin.conf admin.conf
#   kubectl --kubeconfig admin.conf get namespaces
name: keelson

x-program: &program
  image: ${KEELSON_IMAGE:-keelson.local/keelson:0.9.0}
  restart: unless-stopped
  volumes: ["kubernetes:/etc/kubernetes"]

# All share one network, as containers of a pod do: the certificates are for 127.0.0.1.
x-part: &part
  <<: *program
  network_mode: service:network

x-health: &health
  interval: 5s
  timeout: 5s
  start_period: 30s

services:
  certificates:
    <<: *program
    restart: "no"
    command:
      - keelson
      - init
      - phase
      - certs
      - kubeconfig
      - --apiserver-advertise-address=127.0.0.1
      - --node-name=control-plane

  # Owns the network namespace, so that the other services can be restarted.
  network:
    <<: *program
    command: [/bin/node, -e, 'setInterval(() => {}, 2 ** 30); process.on("SIGTERM", () => process.exit())']
    # The API server's port.
    ports: ["127.0.0.1:7443:7443"]

  store:
    <<: *part
    depends_on:
      certificates: { condition: service_completed_successfully }
    command:
      - keelson-store
      - --data-dir=/data/store
      - --listen-client-urls=https://127.0.0.1:2379
      - --advertise-client-urls=https://127.0.0.1:2379
      - --listen-metrics-urls=http://127.0.0.1:2381
      - --cert-file=/etc/kubernetes/pki/etcd/server.crt
      - --key-file=/etc/kubernetes/pki/etcd/server.key
      - --trusted-ca-file=/etc/kubernetes/pki/etcd/ca.crt
      - --client-cert-auth
    volumes: ["kubernetes:/etc/kubernetes", "store:/data"]
    healthcheck:
      <<: *health
      # The image has no shell.
      test:
        - CMD
        - /bin/node
        - -e
        - 'fetch("http://127.0.0.1:2381/readyz").then(({ ok }) => process.exit(ok ? 0 : 1), () => process.exit(1))'

  apiserver:
    <<: *part
    depends_on:
      store: { condition: service_healthy }
    command:
      - keelson-apiserver
      - --secure-port=7443
      - --bind-address=0.0.0.0
      - --advertise-address=127.0.0.1
      - --health-address=127.0.0.1:6444
      - --etcd-servers=https://127.0.0.1:2379
      - --etcd-cafile=/etc/kubernetes/pki/etcd/ca.crt
      - --etcd-certfile=/etc/kubernetes/pki/apiserver-etcd-client.crt
      - --etcd-keyfile=/etc/kubernetes/pki/apiserver-etcd-client.key
      - --tls-cert-file=/etc/kubernetes/pki/apiserver.crt
      - --tls-private-key-file=/etc/kubernetes/pki/apiserver.key
      - --client-ca-file=/etc/kubernetes/pki/ca.crt
      - --service-account-issuer=https://kubernetes.default.svc.cluster.local
      - --service-account-key-file=/etc/kubernetes/pki/sa.pub
      - --service-account-signing-key-file=/etc/kubernetes/pki/sa.key
      - --authorization-mode=Node,RBAC
    healthcheck:
      <<: *health
      test:
        - CMD
        - /bin/node
        - -e
        - 'fetch("http://127.0.0.1:6444/readyz").then(({ ok }) => process.exit(ok ? 0 : 1), () => process.exit(1))'

  scheduler:
    <<: *part
    depends_on:
      apiserver: { condition: service_healthy }
    command:
      - keelson-scheduler
      - --kubeconfig=/etc/kubernetes/scheduler.conf

  controller-manager:
    <<: *part
    depends_on:
      apiserver: { condition: service_healthy }
    command:
      - keelson-controller-manager
      - --kubeconfig=/etc/kubernetes/controller-manager.conf
      - --root-ca-file=/etc/kubernetes/pki/ca.crt
      - --cluster-signing-cert-file=/etc/kubernetes/pki/ca.crt
      - --cluster-signing-key-file=/etc/kubernetes/pki/ca.key

volumes:
  kubernetes:
  store:
