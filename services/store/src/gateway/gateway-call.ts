// Adapts an HTTP request to an RPC call context: its token, metadata and cancellation.
import {
  type HttpRequest,
  type HttpResponse,
  RpcError,
  type RpcCallContext,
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
  #cancelled = false;
  #closed = false;
  readonly #onCancel: (() => void)[] = [];
  readonly #onClose: (() => void)[] = [];

  constructor(request: HttpRequest, response: HttpResponse) {
    this.metadata = metadataOf(request);
    this.peer = request.remoteAddress;
    response.onClose(() => {
      this.#cancelled = true;
      for (const callback of this.#onCancel.splice(0)) callback();
      this.close();
    });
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

  /** Rejects when the caller disconnects before the work is done. */
  limited<T>(work: Promise<T>): Promise<T> {
    const gone = new Promise<never>((_resolve, reject) => {
      this.onCancel(() => reject(new RpcError(rpcStatus.canceled, "context canceled")));
    });
    return Promise.race([work, gone]);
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
