// Decides whose credentials a browser tab acts with. The dashboard has none of its own.
import { createHash, randomBytes, timingSafeEqual } from "node:crypto";
import type { ClientConfig } from "@keelson/control";
import { Api } from "../cluster/api.ts";
import { User } from "../cluster/user.ts";
import { tableIdleMs } from "../limits.ts";

export type Access =
  /** Anyone with the key acts with the kubeconfig's credentials. It is read again when they are rejected. */
  | { readonly mode: "personal"; readonly key: string; readonly loadKubeconfig: () => ClientConfig }
  /** Each user brings a bearer token, which the API server authenticates. */
  | { readonly mode: "shared"; readonly server: string; readonly ca: string | undefined };

type Entry = { readonly user: User; tabs: number; idle?: NodeJS.Timeout };

export function newKey(): string {
  return randomBytes(24).toString("base64url");
}

export class Users {
  readonly #access: Access;
  readonly #byToken = new Map<string, Entry>();
  #oneTimeKey: string | undefined;

  constructor(access: Access) {
    this.#access = access;
  }

  /** True if a rejection by the API server means that the user has to sign in again. */
  get hasOwnCredentials(): boolean {
    return this.#access.mode === "shared";
  }

  /** For an address that is passed on a command line, where other users of the machine can read it. */
  issueOneTimeKey(): string {
    return (this.#oneTimeKey = newKey());
  }

  /** The lasting key, in return for itself or the one-time key. */
  redeem(key: string): string | undefined {
    if (this.#access.mode !== "personal") return undefined;
    if (this.#oneTimeKey !== undefined && isSame(key, this.#oneTimeKey)) this.#oneTimeKey = undefined;
    else if (!isSame(key, this.#access.key)) return undefined;
    return this.#access.key;
  }

  /** Undefined for a wrong key or a malformed token. The user is kept until a while after `signal` aborts. */
  signIn(token: string, signal: AbortSignal): User | undefined {
    const access = this.#access;
    if (!(access.mode === "personal" ? isSame(token, access.key) : /^[!-~]{1,16384}$/.test(token))) return undefined;
    const load = (): ClientConfig =>
      access.mode === "personal"
        ? access.loadKubeconfig()
        : {
            servers: [access.server],
            ca: access.ca,
            token,
            certificate: undefined,
            key: undefined,
            namespace: undefined,
          };
    const entry = this.#byToken.get(token) ?? { user: new User(new Api(load)), tabs: 0 };
    this.#byToken.set(token, entry);
    entry.tabs++;
    clearTimeout(entry.idle);
    signal.addEventListener("abort", () => {
      if (--entry.tabs > 0) return;
      // Anybody can present a token, so only the one personal user outlasts their tabs.
      entry.idle = setTimeout(() => this.#drop(token), access.mode === "personal" ? tableIdleMs : 0).unref();
    });
    return entry.user;
  }

  close(): void {
    for (const token of this.#byToken.keys()) this.#drop(token);
  }

  #drop(token: string): void {
    this.#byToken.get(token)?.user.close();
    this.#byToken.delete(token);
  }
}

function isSame(a: string, b: string): boolean {
  const digest = (text: string): Buffer => createHash("sha256").update(text).digest();
  return timingSafeEqual(digest(a), digest(b));
}
