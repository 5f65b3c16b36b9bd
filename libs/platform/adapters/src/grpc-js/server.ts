// The RpcServer port on @grpc/grpc-js, for the kubelet's Unix sockets. It serves unary methods without TLS.
import { Server, ServerCredentials, type sendUnaryData, type ServerUnaryCall } from "@grpc/grpc-js";
import { AppError, assert, messageOf, type Init } from "@keelson/base";
import { RpcError, rpcStatus, type RpcCallContext, type RpcMethod, type RpcServer } from "@keelson/ports";
import { asBuffer, asBytes } from "../grpc/raw-bytes.ts";

type Call = ServerUnaryCall<unknown, unknown>;
type Handler = (request: unknown, context: RpcCallContext) => Promise<unknown>;

export function createGrpcJsServer(): RpcServer {
  return {
    listen: async ({ address, tls, maxRequestBytes }, registrations) => {
      assert(tls === undefined && address.startsWith("unix:"), "the address is a Unix socket without TLS");
      const server = new Server({ "grpc.max_receive_message_length": maxRequestBytes, "grpc.enable_channelz": 0 });
      for (const registration of registrations) {
        assert(registration.kind === "unary", "the method has no streams");
        const method = registration.method as RpcMethod<unknown, unknown>;
        server.register(
          method.path,
          (call: Call, respond: sendUnaryData<unknown>) => void answer(registration.handler as Handler, call, respond),
          (message) =>
            asBuffer(message instanceof Uint8Array ? message : method.encodeResponse(message as Init<unknown>)),
          (bytes: Buffer) => method.decodeRequest(asBytes(bytes)),
          "unary",
        );
      }
      await new Promise<void>((resolve, reject) =>
        server.bindAsync(address, ServerCredentials.createInsecure(), (error) =>
          error === null ? resolve() : reject(new AppError("net.address-in-use", error.message, { cause: error })),
        ),
      );
      return { address, close: (graceMs) => close(server, graceMs) };
    },
  };
}

async function answer(handler: Handler, call: Call, respond: sendUnaryData<unknown>): Promise<void> {
  const entries = Object.entries(call.metadata.getMap()).map(([name, value]) => [name, String(value)] as const);
  const context: RpcCallContext = {
    metadata: Object.fromEntries(entries),
    peer: call.getPeer(),
    peerCommonName: undefined,
    get cancelled() {
      return call.cancelled;
    },
    onCancel: (callback) => (call.cancelled ? callback() : void call.once("cancelled", callback)),
    // grpc-js emits "cancelled" at the end of every call.
    onClose: (callback) => void call.once("cancelled", callback),
  };
  try {
    respond(null, await handler(call.request, context));
  } catch (error) {
    const status: number = error instanceof RpcError ? error.status : rpcStatus.unknown;
    respond({ code: status, details: messageOf(error) });
  }
}

function close(server: Server, graceMs: number): Promise<void> {
  return new Promise((resolve) => {
    const timer = setTimeout(() => {
      server.forceShutdown();
      resolve();
    }, graceMs);
    server.tryShutdown(() => {
      clearTimeout(timer);
      resolve();
    });
  });
}
