// Connections to aggregated API servers. They authenticate this server by its front-proxy certificate, and trust the
// user headers only because of it.
import { AppError } from "@keelson/base";
import type { ClientTls, HttpClient, HttpOrigin, TlsMaterial } from "@keelson/ports";
import { OriginPool } from "../egress/origin-pool.ts";
import { PendingLimiter } from "../egress/pending-limiter.ts";
import { caOf } from "../egress/webhook-caller.ts";
import type { WebhookResolver } from "../egress/webhook-resolver.ts";
import { remoteOriginsMax, remoteWaitsMax } from "./limits.ts";
import type { RemoteApi } from "./remote-apis.ts";

export type RemoteServersParts = {
  readonly http: HttpClient;
  readonly places: WebhookResolver;
  /** The front-proxy certificate, which may be rotated at run time. */
  readonly identity: Partial<TlsMaterial> | undefined;
};

/** What a caller needs to send its request. */
export type Connection = { readonly origin: HttpOrigin; readonly host: string; readonly url: string };

export class RemoteServers {
  readonly #parts: RemoteServersParts;
  readonly #origins = new OriginPool(remoteOriginsMax);
  /** Pending requests by APIService. */
  readonly #pending = new PendingLimiter(remoteWaitsMax);

  constructor(parts: RemoteServersParts) {
    this.#parts = parts;
  }

  /** Rejects with AppError `net.*` if no server is reachable. Connections are pooled. */
  async use<T>(api: RemoteApi, work: (connection: Connection) => Promise<T>): Promise<T> {
    const place = await this.#parts.places.find({ service: api.service });
    if (!place.ok) throw new AppError("net.unreachable", place.problem, { retryable: true });
    const ca = caOf(api.caBundle);
    if (ca === undefined)
      throw new AppError("net.unreachable", "the caBundle contains no certificate", { retryable: true });
    const { origin, leave } = this.#originOf(place.connectTo, ca, api.isUnverified);
    try {
      return await work({ origin, host: place.host, url: place.url });
    } finally {
      leave();
    }
  }

  /**
   * Acquires a slot for a pending request to this API, and returns an idempotent release function. Undefined if the
   * limit is reached.
   */
  wait({ name }: RemoteApi): (() => void) | undefined {
    return this.#pending.enter(name);
  }

  #originOf(url: string, ca: string, isUnverified: boolean): ReturnType<OriginPool["take"]> {
    const { identity } = this.#parts;
    const tls: ClientTls = {
      get certificate() {
        return identity?.certificate;
      },
      get key() {
        return identity?.key;
      },
      ca: ca === "" ? undefined : ca,
      isUnverified,
    };
    return this.#origins.take(`${url} ${isUnverified} ${ca}`, () =>
      this.#parts.http.origin(url, tls, { network: "cluster" }),
    );
  }
}
