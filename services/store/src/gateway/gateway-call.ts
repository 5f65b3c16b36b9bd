// Adapts an HTTP request to an RPC call context: its token, metadata and cancellation.
import {
  type Clock,
  type HttpRequest,
  type HttpResponse,
  readRpcTimeout,
  type RpcCallContext,
  RpcError,
  type RpcMetadata,
  rpcStatus,
} from "@keelson/ports";
import { gatewayAnswerBytesMax } from "../limits.ts";

export class GatewayCall implements RpcCallContext {
  readonly metadata: RpcMetadata;
  readonly peer: string;
  /** Always undefined: as in etcd, a client certificate does not authenticate a gateway request. */
  readonly peerCommonName = undefined;
  readonly bufferedBytesMax = gatewayAnswerBytesMax;
  readonly #timeout: string | undefined;
  #cancelled = false;
  #closed = false;
  readonly #onCancel: (() => void)[] = [];
  readonly #onClose: (() => void)[] = [];

  constructor(request: HttpRequest, response: HttpResponse) {
    this.metadata = metadataOf(request);
    this.peer = request.remoteAddress;
    this.#timeout = request.headers["grpc-timeout"];
    response.onClose(() => this.#cancel());
  }

  get cancelled(): boolean {
    return this.#cancelled;
  }

  onCancel(callback: () => void): void {
    if (this.#cancelled) callback();
    else this.#onCancel.push(callback);
  }

  onClose(callback: () => void): void {
    if (this.#closed) callback();
    else this.#onClose.push(callback);
  }

  /** Ends the call. */
  close(): void {
    this.#closed = true;
    for (const callback of this.#onClose.splice(0)) callback();
  }

  /** Starts the work. Rejects if the caller disconnects, or its `Grpc-Timeout` passes, before that is done. */
  limited<T>(clock: Clock, work: () => Promise<T>): Promise<T> {
    const timeoutMs = readRpcTimeout(this.#timeout);
    if (this.#timeout !== undefined && timeoutMs === undefined)
      throw new RpcError(rpcStatus.invalidArgument, `invalid grpc-timeout: ${this.#timeout}`);
    const ended = Promise.withResolvers<never>();
    this.onCancel(() => ended.reject(new RpcError(rpcStatus.canceled, "context canceled")));
    if (timeoutMs !== undefined) {
      const timer = clock.after(timeoutMs, () => {
        ended.reject(new RpcError(rpcStatus.deadlineExceeded, "context deadline exceeded"));
        this.#cancel();
      });
      this.onClose(() => timer.cancel());
    }
    return Promise.race([work(), ended.promise]);
  }

  #cancel(): void {
    this.#cancelled = true;
    for (const callback of this.#onCancel.splice(0)) callback();
    this.close();
  }
}

const metadataPrefix = "grpc-metadata-";

/** `Authorization` and `Grpc-Metadata-*`. `grpcgateway-accept` marks the call as coming through the gateway. */
function metadataOf({ headers }: HttpRequest): RpcMetadata {
  const metadata: Record<string, string> = Object.create(null) as Record<string, string>;
  for (const [name, value] of Object.entries(headers)) {
    if (name === "authorization") metadata["authorization"] = value;
    else if (name.startsWith(metadataPrefix)) metadata[name.slice(metadataPrefix.length)] = value;
  }
  metadata["grpcgateway-accept"] = headers["accept"] ?? "*/*";
  return metadata;
}
