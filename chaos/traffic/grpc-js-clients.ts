// Connections to the store's members through the unmodified @grpc/grpc-js, with messages encoded by protobufjs. They share no
// HTTP/2 or protobuf code with the store, so a mistake that Keelson's client and server have in common shows here.
import { createGrpcJsClient } from "@keelson/adapters/grpc-js";
import { type RpcChannel, RpcError, type RpcMethod, rpcStatus, type TlsMaterial } from "@keelson/ports";
import { ProtoDefinitions } from "@keelson/wire/external";
import { etcdApi } from "@keelson/wire/reflection";
import type { StoreAccess } from "./history.ts";

export type GrpcJsTargets = {
  readonly names: readonly string[];
  readonly endpointOf: (name: string) => string;
  readonly tls: () => Partial<TlsMaterial> | undefined;
};

const definitions = new ProtoDefinitions(etcdApi);

function withProtobufJs<Request, Response>(method: RpcMethod<Request, Response>): RpcMethod<Request, Response> {
  return definitions.method(method.path, method);
}

export class GrpcJsClients implements StoreAccess {
  readonly names: readonly string[];
  readonly #targets: GrpcJsTargets;
  readonly #client = createGrpcJsClient();
  readonly #channels = new Map<string, RpcChannel>();

  constructor(targets: GrpcJsTargets) {
    this.names = targets.names;
    this.#targets = targets;
  }

  channel(name: string): RpcChannel {
    const channel = this.#channels.get(name) ?? this.#connect(name);
    this.#channels.set(name, channel);
    return channel;
  }

  /** A later call connects again, with the certificates of that time. */
  closeChannels(): void {
    for (const channel of this.#channels.values()) channel.close();
    this.#channels.clear();
  }

  #connect(name: string): RpcChannel {
    const channel = this.#client.connect(this.#targets.endpointOf(name), this.#targets.tls());
    return {
      unary: (method, request, options) =>
        channel.unary(withProtobufJs(method), request, options).catch(rethrowAsSeenByCheckers),
      stream: (method, options) => channel.stream(withProtobufJs(method), options),
      close: () => channel.close(),
    };
  }
}

/** grpc-js reports some errors of its socket as INTERNAL, which the checkers would take for a bug in the store. */
function rethrowAsSeenByCheckers(error: unknown): never {
  const isSocketError =
    error instanceof RpcError &&
    error.status === rpcStatus.internal &&
    /\b(EPIPE|ECONNRESET|ECANCELED|ETIMEDOUT|EHOSTUNREACH|ENETUNREACH)\b/.test(error.message);
  throw isSocketError ? new RpcError(rpcStatus.unavailable, error.message) : error;
}
