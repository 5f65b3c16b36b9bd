// A person's kubeconfig in a program that outlasts its credentials. They are loaded again when a plug-in's credential
// expires, when the server rejects them, and otherwise every minute, for token files.
import { AppError, nextBackoffMs } from "@keelson/base";
import type { Clock, ProxyChoice } from "@keelson/ports";
import type { ClientConfig } from "./kubeconfig.ts";
import { credentialsFreshMs, credentialsMarginMs, renewalIntervalMaxMs, renewalIntervalMs } from "./limits.ts";

export type RenewalOptions = {
  readonly clock: Clock;
  /** A renewal failed. The old credentials stay in use. */
  readonly onFailure?: ((message: string) => void) | undefined;
};

/** The servers never change, and credentials that were loaded for others are not taken. */
export class RenewingConfig implements ClientConfig {
  readonly servers: readonly string[];
  readonly namespace: string | undefined;
  readonly serverName: string | undefined;
  readonly proxy: ProxyChoice | undefined;
  readonly #load: () => ClientConfig;
  readonly #options: RenewalOptions;
  #loaded: ClientConfig;
  #loadedAtMs: number;
  #renewedAtMs = -Infinity;
  #intervalMs = renewalIntervalMs;
  /** Whether the last renewal brought other credentials. */
  #hasChanged = false;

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

  /** Requests that were rejected together share one renewal. */
  renew(): boolean {
    const { clock, onFailure } = this.#options;
    if (clock.monoMs() - this.#renewedAtMs < this.#intervalMs) return this.#hasChanged;
    const old = this.#loaded;
    try {
      const loaded = this.#load();
      this.#intervalMs = renewalIntervalMs;
      if (loaded.servers[0] === this.servers[0]) this.#loaded = loaded;
      else
        onFailure?.(
          `the kubeconfig now names ${loaded.servers[0]}, so its credentials are not sent to ${this.servers[0]}`,
        );
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      this.#intervalMs = nextBackoffMs(this.#intervalMs, renewalIntervalMs, renewalIntervalMaxMs);
      onFailure?.(error.message);
    }
    this.#renewedAtMs = clock.monoMs();
    this.#loadedAtMs = clock.wallMs();
    this.#hasChanged = old.token !== this.#loaded.token || old.certificate !== this.#loaded.certificate;
    return this.#hasChanged;
  }

  #current(): ClientConfig {
    const { expiresAtMs } = this.#loaded;
    const dueMs = expiresAtMs === undefined ? this.#loadedAtMs + credentialsFreshMs : expiresAtMs - credentialsMarginMs;
    if (this.#options.clock.wallMs() >= dueMs) this.renew();
    return this.#loaded;
  }
}
