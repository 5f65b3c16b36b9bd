// Connections to the servers behind APIService objects. They know this server by its front-proxy certificate, and believe what it
// says about users for that alone.
import { AppError } from "@keelson/base";
import type { ClientTls, HttpClient, HttpOrigin, TlsMaterial } from "@keelson/ports";
import { authorityOf } from "../admission/webhook-caller.ts";
import type { WebhookPlaces } from "../admission/webhook-places.ts";
import { OriginPool } from "../hooks/origin-pool.ts";
import { WaitingRooms } from "../hooks/waiting-rooms.ts";
import { remoteOriginsMax, remoteWaitsMax } from "./limits.ts";
import type { RemoteApi } from "./remote-apis.ts";

export type RemoteServersParts = {
  readonly http: HttpClient;
  readonly places: WebhookPlaces;
  /** The front-proxy certificate; its values may change while this runs. */
  readonly identity: Partial<TlsMaterial> | undefined;
};

/** What a caller needs to send its request. */
export type Connection = { readonly origin: HttpOrigin; readonly host: string; readonly url: string };

export class RemoteServers {
  readonly #parts: RemoteServersParts;
  readonly #origins = new OriginPool(remoteOriginsMax);
  /** Requests without an answer yet, by APIService. */
  readonly #rooms = new WaitingRooms(remoteWaitsMax);

  constructor(parts: RemoteServersParts) {
    this.#parts = parts;
  }

  /** Rejects with AppError `net.*` when there is nobody to ask; connections stay open for the next caller. */
  async use<T>(api: RemoteApi, work: (connection: Connection) => Promise<T>): Promise<T> {
    const place = await this.#parts.places.find({ service: api.service });
    if (!place.ok) throw new AppError("net.unreachable", place.problem, { retryable: true });
    const ca = authorityOf(api.caBundle);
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
   * Takes one of the places of those who wait for an answer of this API; undefined when there is none left. The result gives it
   * back, once.
   */
  wait({ name }: RemoteApi): (() => void) | undefined {
    return this.#rooms.enter(name);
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
    return this.#origins.take(`${url} ${isUnverified} ${ca}`, () => this.#parts.http.origin(url, tls));
  }
}
