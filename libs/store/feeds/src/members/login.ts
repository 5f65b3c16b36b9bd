// Password authentication of a store client: one token for all members, fetched on first use and when it expires.
import { messageOf } from "@keelson/base";
import type { RpcCallOptions, RpcChannel } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import { probeTimeoutMs } from "./limits.ts";

export type Credentials = { readonly user: string; readonly password: string };

/** etcd's errors for an invalid or missing token. The call had no effect. */
const stale: ReadonlySet<string> = new Set([
  "etcdserver: invalid auth token",
  "etcdserver: revision of auth store is old",
  "etcdserver: user name is empty",
]);

export class Login {
  readonly #credentials: Credentials;
  #token: Promise<string> | undefined;
  /** The current token; empty before there is one. */
  #current = "";

  constructor(credentials: Credentials) {
    this.#credentials = credentials;
  }

  /** Resolves when there is a token. Rejects when authentication fails. */
  async ready(channel: RpcChannel): Promise<void> {
    this.#token ??= this.#ask(channel);
    const asked = this.#token;
    try {
      this.#current = await asked;
    } catch (error) {
      if (this.#token === asked) this.#token = undefined;
      throw error;
    }
  }

  /** The call's options with the token. */
  options(options: RpcCallOptions = {}): RpcCallOptions {
    return this.#current === "" ? options : { ...options, metadata: { ...options.metadata, token: this.#current } };
  }

  /** True when a call failed only because of its token, so that it can be retried with a new one. */
  isStale(error: unknown, used: string): boolean {
    if (!stale.has(messageOf(error))) return false;
    if (this.#current === used) {
      this.#token = undefined;
      this.#current = ""; // other calls that fail with the old token do not fetch another
    }
    return true;
  }

  get current(): string {
    return this.#current;
  }

  async #ask(channel: RpcChannel): Promise<string> {
    const { user: name, password } = this.#credentials;
    try {
      const answer = await channel.unary(
        etcdserverpb.Auth.Authenticate,
        { name, password },
        { timeoutMs: probeTimeoutMs * 5 },
      );
      return answer.token;
    } catch (error) {
      // With auth disabled no token is needed.
      if (messageOf(error) === "etcdserver: authentication is not enabled") return "";
      throw error;
    }
  }
}
