// gRPC with external programs. It is a separate entry so that only processes that call such programs load @grpc/grpc-js.
export { createGrpcJsClient } from "./client.ts";
export { createGrpcJsServer } from "./server.ts";
