// A person's kubeconfig in a program that outlasts its credentials. They are loaded again when a plug-in's credential
// expires, when the server rejects them, and otherwise every minute, for token files.
import { AppError, nextBackoffMs } from "@keelson/base";
import type { Clock, ProxyChoice } from "@keelson/ports";
import type { ClientConfig } from "./kubeconfig.ts";
import {
  credentialsFreshMs,
  credentialsMarginMs,
  renewalIntervalMaxMs,
  renewalIntervalMs,
  renewalWaitMs,
} from "./limits.ts";

export type RenewalOptions = {
  readonly clock: Clock;
  /** Takes the place of `load` for renewals. While it runs, the old credentials stay in use. */
  readonly reload?: (() => Promise<ClientConfig>) | undefined;
  /** A renewal failed. The old credentials stay in use. */
  readonly onFailure?: ((message: string) => void) | undefined;
};

/** The servers never change, and credentials that were loaded for others are not taken. */
export class RenewingConfig implements ClientConfig {
  readonly servers: readonly string[];
  readonly namespace: string | undefined;
  readonly serverName: string | undefined;
  readonly proxy: ProxyChoice | undefined;
  readonly isUnverified: boolean;
  readonly impersonation: ClientConfig["impersonation"];
  readonly person: ClientConfig["person"];
  readonly #load: () => ClientConfig;
  readonly #options: RenewalOptions;
  #loaded: ClientConfig;
  #loadedAtMs: number;
  #renewedAtMs = -Infinity;
  #intervalMs = renewalIntervalMs;
  /** Whether the last renewal brought other credentials. */
  #hasChanged = false;
  /** Set while `reload` runs. It resolves when that ends or has taken too long, with whether there are other credentials. */
  #reloading: Promise<boolean> | undefined;

  /** Throws what `load` throws. */
  constructor(load: () => ClientConfig, options: RenewalOptions) {
    this.#load = load;
    this.#options = options;
    this.#loaded = load();
    this.#loadedAtMs = options.clock.wallMs();
    ({
      servers: this.servers,
      namespace: this.namespace,
      serverName: this.serverName,
      proxy: this.proxy,
      isUnverified: this.isUnverified = false,
      impersonation: this.impersonation,
      person: this.person,
    } = this.#loaded);
  }

  get ca(): string | undefined {
    return this.#current().ca;
  }

  get certificate(): string | undefined {
    return this.#current().certificate;
  }

  get key(): string | undefined {
    return this.#current().key;
  }

  get token(): string | undefined {
    return this.#current().token;
  }

  get basicAuth(): string | undefined {
    return this.#current().basicAuth;
  }

  /** Requests that were rejected together share one renewal. */
  renew(): boolean | Promise<boolean> {
    const { clock, reload } = this.#options;
    if (this.#reloading !== undefined) return this.#reloading;
    if (clock.monoMs() - this.#renewedAtMs < this.#intervalMs) return this.#hasChanged;
    if (reload !== undefined) return (this.#reloading = this.#reload(reload));
    try {
      return this.#take(this.#load());
    } catch (error) {
      return this.#fail(error);
    }
  }

  /** Requests do not wait for a login: they fail, so that their callers know of the outage and can report it. */
  #reload(reload: () => Promise<ClientConfig>): Promise<boolean> {
    const { clock, onFailure } = this.#options;
    const { promise: tooLong, resolve } = Promise.withResolvers<boolean>();
    const timer = clock.after(renewalWaitMs, () => {
      onFailure?.("the credential plug-in has not ended; it may be waiting for a login");
      resolve(false);
    });
    const ended = reload()
      .then(
        (loaded) => this.#take(loaded),
        (error: unknown) => this.#fail(error),
      )
      .finally(() => {
        timer.cancel();
        this.#reloading = undefined;
      });
    return Promise.race([ended, tooLong]);
  }

  #take(loaded: ClientConfig): boolean {
    const [server] = this.servers;
    this.#intervalMs = renewalIntervalMs;
    if (loaded.servers[0] === server) return this.#finish(loaded);
    this.#options.onFailure?.(
      `the kubeconfig now names ${loaded.servers[0]}, so its credentials are not sent to ${server}`,
    );
    return this.#finish(this.#loaded);
  }

  #fail(error: unknown): boolean {
    if (!(error instanceof AppError)) throw error;
    this.#intervalMs = nextBackoffMs(this.#intervalMs, renewalIntervalMs, renewalIntervalMaxMs);
    this.#options.onFailure?.(error.message);
    return this.#finish(this.#loaded);
  }

  #finish(loaded: ClientConfig): boolean {
    const { clock } = this.#options;
    this.#hasChanged = loaded.token !== this.#loaded.token || loaded.certificate !== this.#loaded.certificate;
    this.#loaded = loaded;
    this.#renewedAtMs = clock.monoMs();
    this.#loadedAtMs = clock.wallMs();
    return this.#hasChanged;
  }

  #current(): ClientConfig {
    const { expiresAtMs } = this.#loaded;
    const dueMs = expiresAtMs === undefined ? this.#loadedAtMs + credentialsFreshMs : expiresAtMs - credentialsMarginMs;
    if (this.#options.clock.wallMs() >= dueMs) void this.renew();
    return this.#loaded;
  }
}
