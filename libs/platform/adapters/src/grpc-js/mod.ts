// The gRPC client for external programs. It is a separate entry so that only processes that call such programs load
// @grpc/grpc-js and protobufjs.
import type { RpcClient, RpcMethod } from "@keelson/ports";
import { externalApis } from "@keelson/wire/descriptors";
import { createGrpcJsClient } from "./client.ts";
import { ProtoDefinitions } from "./definitions.ts";

export { createGrpcJsServer } from "./server.ts";

/**
 * A client for `apis`, by default CRI, KMS v2 and gRPC health checks. A call names its method by path; protobufjs encodes its
 * messages.
 */
export function createExternalGrpcClient(apis: object = externalApis): RpcClient {
  const client = createGrpcJsClient();
  const definitions = new ProtoDefinitions(apis);
  const defined = <Request, Response>({ path }: RpcMethod<Request, Response>): RpcMethod<Request, Response> =>
    definitions.method(path);
  return {
    connect: (address, tls, serverName) => {
      const channel = client.connect(address, tls, serverName);
      return {
        unary: (method, request, options) => channel.unary(defined(method), request, options),
        stream: (method, options) => channel.stream(defined(method), options),
        close: () => channel.close(),
      };
    },
  };
}
