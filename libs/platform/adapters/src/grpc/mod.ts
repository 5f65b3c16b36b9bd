// gRPC: server and client ports over @keelson/http2.
export { createGrpcClient } from "./rpc-client.ts";
export { createGrpcServer } from "./rpc-server.ts";
