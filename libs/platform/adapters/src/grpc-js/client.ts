// The RpcClient port on @grpc/grpc-js, for programs that are not part of Keelson: container runtimes, KMS plug-ins and the
// health services of pods. It never uses a proxy and sends no keepalive pings, which grpc-go servers answer with GOAWAY.
import {
  type CallOptions,
  type ChannelOptions,
  Client,
  type ClientDuplexStream,
  connectivityState,
  Metadata,
  type ServiceError,
} from "@grpc/grpc-js";
import type { Init } from "@keelson/base";
import {
  type RpcCallOptions,
  type RpcChannel,
  type RpcClient,
  RpcError,
  type RpcMethod,
  rpcStatus,
  type RpcStatusCode,
  type RpcStream,
  timerMsMax,
} from "@keelson/ports";
import { hostOf, tlsOptionsFor } from "../dial/client-options.ts";
import { Inbox } from "../grpc/inbox.ts";
import { asBuffer, asBytes } from "../grpc/raw-bytes.ts";
import { messageBytesMax } from "./limits.ts";
import { OwnedSockets } from "./owned-sockets.ts";

/** Connects to gRPC servers over TCP (plain, TLS, mutual TLS) and Unix sockets. Messages are encoded by the method of each call. */
export function createGrpcJsClient(limits = { messageBytesMax }): RpcClient {
  return {
    connect: (address, tls, serverName) => {
      const target = address.startsWith("unix:") ? address : `dns:///${address}`;
      const options: ChannelOptions = {
        "grpc.max_receive_message_length": limits.messageBytesMax,
        "grpc.max_send_message_length": limits.messageBytesMax,
        // Channels share no connection, so closing one closes its socket and a new one starts without backoff.
        "grpc.use_local_subchannel_pool": 1,
        "grpc.service_config_disable_resolution": 1,
        "grpc.enable_http_proxy": 0,
        "grpc.enable_channelz": 0,
      };
      const handshake = tls && tlsOptionsFor(serverName ?? hostOf(new URL(`https://${address}`)), tls);
      return new GrpcJsChannel(target, new OwnedSockets(handshake), options);
    },
  };
}

class GrpcJsChannel implements RpcChannel {
  readonly #createClient: () => Client;
  readonly #sockets: OwnedSockets;
  readonly #calls = new Set<{ cancel(): void }>();
  #client: Client | undefined;
  #closed = false;

  constructor(target: string, sockets: OwnedSockets, options: ChannelOptions) {
    this.#createClient = () => new Client(target, sockets, options);
    this.#sockets = sockets;
  }

  unary<Request, Response>(
    method: RpcMethod<Request, Response>,
    request: Init<Request>,
    options: RpcCallOptions = {},
  ): Promise<Response> {
    return new Promise((resolve, reject) => {
      const call = this.#clientForCall().makeUnaryRequest(
        method.path,
        (message: Init<Request>) => asBuffer(method.encodeRequest(message)),
        (bytes: Buffer) => method.decodeResponse(asBytes(bytes)),
        request,
        toMetadata(options),
        callOptions(options),
        (error: ServiceError | null, response?: Response) => {
          this.#calls.delete(call);
          if (error !== null) reject(toRpcError(error));
          else resolve(response as Response);
        },
      );
      this.#calls.add(call);
    });
  }

  stream<Request, Response>(
    method: RpcMethod<Request, Response>,
    options: RpcCallOptions = {},
  ): RpcStream<Request, Response> {
    // Client, server and bidirectional streams are the same on the wire.
    const call = this.#clientForCall().makeBidiStreamRequest(
      method.path,
      (message: Init<Request>) => asBuffer(method.encodeRequest(message)),
      (bytes: Buffer) => method.decodeResponse(asBytes(bytes)),
      toMetadata(options),
      callOptions(options),
    );
    this.#calls.add(call);
    const inbox = new Inbox<Response>(call);
    let failure: RpcError | undefined;
    call.on("data", (message: Response) => inbox.push(message));
    call.on("error", (error: ServiceError) => (failure = toRpcError(error)));
    // "status" can come before the last messages have been read; "end" comes after them.
    call.once("end", () => inbox.finish(failure));
    call.once("status", () => this.#calls.delete(call));
    const isOpen = (): boolean => this.#calls.has(call);
    return {
      send: (message) => (isOpen() && !call.writableEnded ? call.write(message) : true),
      drained: () => (isOpen() ? drained(call) : Promise.resolve()),
      end: () => void call.end(),
      responses: inbox,
      cancel: () => {
        inbox.abort(new RpcError(rpcStatus.canceled, "Cancelled on client"));
        call.cancel();
      },
    };
  }

  close(): void {
    this.#closed = true;
    for (const call of this.#calls) call.cancel();
    this.#client?.close();
    this.#sockets.close();
  }

  /**
   * After a failed attempt to connect, grpc-js rejects calls until its backoff has passed. Replacing the client makes this call
   * connect, so the first call after a runtime has restarted succeeds. Callers pace their own retries.
   */
  #clientForCall(): Client {
    if (this.#closed) throw new RpcError(rpcStatus.canceled, "the channel is closed");
    if (this.#client?.getChannel().getConnectivityState(false) === connectivityState.TRANSIENT_FAILURE) {
      this.#client.close();
      this.#client = undefined;
    }
    return (this.#client ??= this.#createClient());
  }
}

function drained<Request, Response>(call: ClientDuplexStream<Request, Response>): Promise<void> {
  return new Promise((resolve) => {
    if (!call.writableNeedDrain) return resolve();
    const done = (): void => {
      call.off("drain", done);
      call.off("status", done);
      resolve();
    };
    call.on("drain", done);
    call.on("status", done);
  });
}

function toMetadata(options: RpcCallOptions): Metadata {
  const metadata = new Metadata();
  for (const [name, value] of Object.entries(options.metadata ?? {})) metadata.set(name, value);
  return metadata;
}

/** Timeouts follow from pod specs, which can name more seconds than a Date holds. */
function callOptions({ timeoutMs }: RpcCallOptions): CallOptions {
  return timeoutMs === undefined ? {} : { deadline: Date.now() + Math.min(timeoutMs, timerMsMax) };
}

function toRpcError(error: ServiceError): RpcError {
  return new RpcError(error.code as RpcStatusCode, error.details);
}
