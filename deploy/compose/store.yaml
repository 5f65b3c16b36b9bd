# Three members of the store on this machine, for programs that want an etcd. Make the image first: npm run images
#   docker compose -f deploy/compose/store.yaml up -d
#   etcdctl --endpoints 127.0.0.1:2379 put greeting hello
name: keelson-store

x-member: &member
  image: ${KEELSON_STORE_IMAGE:-keelson.local/keelson-store:0.9.0}
  restart: unless-stopped
  healthcheck:
    # The image has no shell.
    test:
      - CMD
      - /bin/node
      - -e
      - 'fetch("http://127.0.0.1:2381/readyz").then(({ ok }) => process.exit(ok ? 0 : 1), () => process.exit(1))'
    interval: 10s
    timeout: 5s
    start_period: 30s

x-settings: &settings
  ETCD_DATA_DIR: /data/store
  ETCD_INITIAL_CLUSTER: store-1=http://store-1:2380,store-2=http://store-2:2380,store-3=http://store-3:2380
  ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
  ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
  ETCD_LISTEN_METRICS_URLS: http://0.0.0.0:2381

services:
  store-1:
    <<: *member
    environment:
      <<: *settings
      ETCD_NAME: store-1
      ETCD_ADVERTISE_CLIENT_URLS: http://store-1:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://store-1:2380
    volumes: ["store-1:/data"]
    ports: ["127.0.0.1:2379:2379"]
  store-2:
    <<: *member
    environment:
      <<: *settings
      ETCD_NAME: store-2
      ETCD_ADVERTISE_CLIENT_URLS: http://store-2:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://store-2:2380
    volumes: ["store-2:/data"]
    ports: ["127.0.0.1:22379:2379"]
  store-3:
    <<: *member
    environment:
      <<: *settings
      ETCD_NAME: store-3
      ETCD_ADVERTISE_CLIENT_URLS: http://store-3:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://store-3:2380
    volumes: ["store-3:/data"]
    ports: ["127.0.0.1:32379:2379"]

volumes:
  store-1:
  store-2:
  store-3:
