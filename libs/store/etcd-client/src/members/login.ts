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
  readonly #send: RpcChannel["unary"];
  #authenticated: Promise<void> | undefined;
  /** Empty before there is one, and if auth is disabled. */
  token = "";

  /** `send` calls any member, without a token. */
  constructor(credentials: Credentials, send: RpcChannel["unary"]) {
    this.#credentials = credentials;
    this.#send = send;
  }

  /** Resolves when there is a token. Rejects when authentication fails, and the next call then tries again. */
  ready(): Promise<void> {
    return (this.#authenticated ??= this.#authenticate());
  }

  /** The call's options with the token. */
  options(options: RpcCallOptions = {}): RpcCallOptions {
    return this.token === "" ? options : { ...options, metadata: { ...options.metadata, token: this.token } };
  }

  /** True when a call failed only because of its token, so that it can be retried with a new one. */
  isStale(error: unknown, used: string): boolean {
    if (!stale.has(messageOf(error))) return false;
    if (this.token === used) {
      this.#authenticated = undefined;
      this.token = ""; // other calls that fail with the old token do not fetch another
    }
    return true;
  }

  async #authenticate(): Promise<void> {
    const { user: name, password } = this.#credentials;
    const options = { timeoutMs: probeTimeoutMs * 5 };
    try {
      this.token = (await this.#send(etcdserverpb.Auth.Authenticate, { name, password }, options)).token;
    } catch (error) {
      if (messageOf(error) === "etcdserver: authentication is not enabled") return;
      this.#authenticated = undefined;
      throw error;
    }
  }
}
