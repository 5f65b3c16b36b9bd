// All Node.js adapters. Processes import the entry of each folder instead (see node/mod.ts).
//
// The Node process: clock, entropy, disk, telemetry and the entry point of binaries.
export { createNodeCiphers } from "./node/ciphers.ts";
export { createNodeClock } from "./node/clock.ts";
export { createNodeConnections } from "./node/connections.ts";
export { createNodeDatagrams } from "./node/datagrams.ts";
export { createNodeDisk } from "./node/disk.ts";
export { createNodeFileTree } from "./node/file-tree.ts";
export { createNodeEntropy } from "./node/entropy.ts";
export { createNodeNetProbe } from "./node/net-probe.ts";
export { createNodePrograms } from "./node/programs.ts";
export { createNodeSecrets } from "./node/secrets.ts";
export { readTextFile } from "./node/text-file.ts";
export { createMetrics } from "./telemetry/metrics.ts";
export { createNodeTelemetry } from "./telemetry/telemetry.ts";
// HTTP: servers (HTTP/2 and HTTP/1.1 with TLS) and pooled clients.
export { createNodeHttpClient } from "./http/client.ts";
export { createNodeHttpServer } from "./http/server.ts";
// HTTP reverse proxy
export { createNodeHttpRelay } from "./reverse-proxy/reverse-proxy.ts";
// gRPC: server and client ports over @keelson/http2.
export { createGrpcClient } from "./grpc/rpc-client.ts";
export { createGrpcServer } from "./grpc/rpc-server.ts";
// identity: service account token keys, and signing of certificate requests
export { createCertificateAuthority } from "./identity/certificate-authority.ts";
export { createOwnCertificates } from "./identity/own-certificates.ts";
export { verifyJwt } from "./identity/tokens.ts";
// nats: the event bus
export { createNatsEventBus } from "./nats/event-bus.ts";
export { openEventBus } from "./nats/open-event-bus.ts";
// lmdb: ordered tables on disk
export { openLmdbStorage } from "./lmdb/lmdb-storage.ts";
