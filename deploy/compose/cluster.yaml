# Keelson's whole shape on this machine: three store members, NATS, API server, scheduler and controller manager, and a relay
# that publishes their changes to a sample consumer. It has no nodes. docs/start/compose.md has the commands.
name: keelson-cluster

x-program: &program
  image: ${KEELSON_IMAGE:-keelson.local/keelson:0.9.0}
  restart: unless-stopped
  volumes: ["kubernetes:/etc/kubernetes"]

# The control plane shares one network, as containers of a pod do: the certificates are for 127.0.0.1.
x-part: &part
  <<: *program
  network_mode: service:network

x-member: &member
  <<: *part
  depends_on:
    certificates: { condition: service_completed_successfully }
  command: [keelson-store, "--event-log-servers=nats://127.0.0.1:4223"]

# Members in one network namespace need different paths for their data, because a member locks its path there.
x-settings: &settings
  ETCD_INITIAL_CLUSTER: store-1=http://127.0.0.1:2380,store-2=http://127.0.0.1:12380,store-3=http://127.0.0.1:22380
  ETCD_CERT_FILE: /etc/kubernetes/pki/etcd/server.crt
  ETCD_KEY_FILE: /etc/kubernetes/pki/etcd/server.key
  ETCD_TRUSTED_CA_FILE: /etc/kubernetes/pki/etcd/ca.crt
  ETCD_CLIENT_CERT_AUTH: "true"

x-nats: &nats
  image: ${NATS_IMAGE:-nats:2.10}
  restart: unless-stopped

# The checks are JavaScript, because the image has no shell.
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

  # The event log. The control plane trusts it, so it listens only on their loopback address.
  nats:
    <<: *nats
    network_mode: service:network
    command: [--addr=127.0.0.1, --port=4223, --jetstream, --store_dir=/data]
    volumes: ["nats:/data"]

  store-1:
    <<: *member
    environment:
      <<: *settings
      ETCD_NAME: store-1
      ETCD_DATA_DIR: /data/store-1
      ETCD_LISTEN_CLIENT_URLS: https://127.0.0.1:2379
      ETCD_ADVERTISE_CLIENT_URLS: https://127.0.0.1:2379
      ETCD_LISTEN_PEER_URLS: http://127.0.0.1:2380
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://127.0.0.1:2380
      ETCD_LISTEN_METRICS_URLS: http://127.0.0.1:2381
    volumes: ["kubernetes:/etc/kubernetes", "store-1:/data"]
    healthcheck:
      <<: *health
      test:
        - CMD
        - /bin/node
        - -e
        - 'fetch("http://127.0.0.1:2381/readyz").then(({ ok }) => process.exit(ok ? 0 : 1), () => process.exit(1))'

  store-2:
    <<: *member
    environment:
      <<: *settings
      ETCD_NAME: store-2
      ETCD_DATA_DIR: /data/store-2
      ETCD_LISTEN_CLIENT_URLS: https://127.0.0.1:12379
      ETCD_ADVERTISE_CLIENT_URLS: https://127.0.0.1:12379
      ETCD_LISTEN_PEER_URLS: http://127.0.0.1:12380
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://127.0.0.1:12380
      ETCD_LISTEN_METRICS_URLS: http://127.0.0.1:12381
    volumes: ["kubernetes:/etc/kubernetes", "store-2:/data"]
    healthcheck:
      <<: *health
      test:
        - CMD
        - /bin/node
        - -e
        - 'fetch("http://127.0.0.1:12381/readyz").then(({ ok }) => process.exit(ok ? 0 : 1), () => process.exit(1))'

  store-3:
    <<: *member
    environment:
      <<: *settings
      ETCD_NAME: store-3
      ETCD_DATA_DIR: /data/store-3
      ETCD_LISTEN_CLIENT_URLS: https://127.0.0.1:22379
      ETCD_ADVERTISE_CLIENT_URLS: https://127.0.0.1:22379
      ETCD_LISTEN_PEER_URLS: http://127.0.0.1:22380
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://127.0.0.1:22380
      ETCD_LISTEN_METRICS_URLS: http://127.0.0.1:22381
    volumes: ["kubernetes:/etc/kubernetes", "store-3:/data"]
    healthcheck:
      <<: *health
      test:
        - CMD
        - /bin/node
        - -e
        - 'fetch("http://127.0.0.1:22381/readyz").then(({ ok }) => process.exit(ok ? 0 : 1), () => process.exit(1))'

  apiserver:
    <<: *part
    depends_on:
      store-1: { condition: service_healthy }
      store-2: { condition: service_healthy }
      store-3: { condition: service_healthy }
    command:
      - keelson-apiserver
      - --secure-port=7443
      - --bind-address=0.0.0.0
      - --advertise-address=127.0.0.1
      - --health-address=127.0.0.1:6444
      - --etcd-servers=https://127.0.0.1:2379,https://127.0.0.1:12379,https://127.0.0.1:22379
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
      - --event-log-servers=nats://127.0.0.1:4223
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
      - --event-log-servers=nats://127.0.0.1:4223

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
      - --event-log-servers=nats://127.0.0.1:4223

  # The NATS for your own services.
  feed:
    <<: *nats
    command: [--port=4222, --jetstream, --store_dir=/data]
    volumes: ["feed:/data"]
    ports: ["127.0.0.1:4222:4222"]

  relay:
    <<: *part
    depends_on:
      apiserver: { condition: service_healthy }
    command:
      - keelson
      - relay
      # This user may list every kind. In a real cluster, give the relay a ServiceAccount of its own.
      - --kubeconfig=/etc/kubernetes/controller-manager.conf
      - --nats-servers=nats://feed:4222
      - --kinds=configmaps,deployments.apps,pods

  # Prints each change as a CloudEvent. Put your own service here: it needs no credentials of the cluster.
  consumer:
    <<: *program
    volumes: []
    command: [keelson, feed, "--nats-servers=nats://feed:4222"]

volumes:
  kubernetes:
  store-1:
  store-2:
  store-3:
  nats:
  feed:
