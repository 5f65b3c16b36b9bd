// The RpcServer port on @grpc/grpc-js, for the kubelet's Unix sockets. It serves unary methods and streams of responses, without TLS.
import {
  Metadata,
  Server,
  ServerCredentials,
  type sendUnaryData,
  type ServerUnaryCall,
  type ServerWritableStream,
} from "@grpc/grpc-js";
import { AppError, assert, messageOf, type Init } from "@keelson/base";
import {
  RpcError,
  rpcStatus,
  type RpcCallContext,
  type RpcMethod,
  type RpcServer,
  type RpcSink,
  type StreamHandler,
} from "@keelson/ports";
import { asBuffer, asBytes } from "../grpc/raw-bytes.ts";

type Call = ServerUnaryCall<unknown, unknown>;
type StreamCall = ServerWritableStream<unknown, unknown>;
type Handler = (request: unknown, context: RpcCallContext) => Promise<unknown>;

export function createGrpcJsServer(): RpcServer {
  return {
    listen: async ({ address, tls, maxRequestBytes }, registrations) => {
      assert(tls === undefined && address.startsWith("unix:"), "the address is a Unix socket without TLS");
      const server = new Server({ "grpc.max_receive_message_length": maxRequestBytes, "grpc.enable_channelz": 0 });
      for (const registration of registrations) {
        assert(!registration.method.requestStream, "the method has one request");
        const method = registration.method as RpcMethod<unknown, unknown>;
        server.register(
          method.path,
          registration.kind === "unary"
            ? (call: Call, respond: sendUnaryData<unknown>) =>
                void answer(registration.handler as Handler, call, respond)
            : (call: StreamCall) => void stream(registration.handler as StreamHandler<unknown, unknown>, call),
          (message) =>
            asBuffer(message instanceof Uint8Array ? message : method.encodeResponse(message as Init<unknown>)),
          (bytes: Buffer) => method.decodeRequest(asBytes(bytes)),
          registration.kind === "unary" ? "unary" : "serverStream",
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
  try {
    respond(null, await handler(call.request, contextOf(call)));
  } catch (error) {
    respond(statusOf(error));
  }
}

async function stream(handler: StreamHandler<unknown, unknown>, call: StreamCall): Promise<void> {
  const sink: RpcSink<unknown> = {
    send: (message) => call.cancelled || call.write(message),
    drained: () =>
      new Promise((resolve) => {
        if (call.cancelled || !call.writableNeedDrain) return resolve();
        const finish = (): void => {
          call.off("drain", finish).off("cancelled", finish);
          resolve();
        };
        call.on("drain", finish).on("cancelled", finish);
      }),
    flushHeaders: () => call.sendMetadata(new Metadata()),
  };
  async function* requests(): AsyncIterable<unknown> {
    yield await Promise.resolve(call.request);
  }
  try {
    await handler(requests(), sink, contextOf(call));
    call.end();
  } catch (error) {
    call.emit("error", statusOf(error));
  }
}

function statusOf(error: unknown): { readonly code: number; readonly details: string } {
  return { code: error instanceof RpcError ? error.status : rpcStatus.unknown, details: messageOf(error) };
}

function contextOf(call: Call): RpcCallContext {
  const entries = Object.entries(call.metadata.getMap()).map(([name, value]) => [name, String(value)] as const);
  return {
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
