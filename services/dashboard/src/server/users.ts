// Decides whose credentials a browser tab acts with. The dashboard has none of its own.
import { createHash, randomBytes, timingSafeEqual } from "node:crypto";
import type { ClientConfig } from "@keelson/control";
import { Api } from "../cluster/api.ts";
import { User } from "../cluster/user.ts";
import { tableIdleMs } from "../limits.ts";

type Address = { readonly server: string; readonly ca: string | undefined };

/** With a recording, that serves the history and the past, and the cluster all else. */
export type Access =
  /** Anyone with the key acts with the kubeconfig's credentials. It is read again when they are rejected. */
  | {
      readonly mode: "personal";
      readonly key: string;
      readonly loadKubeconfig: () => ClientConfig;
      /** Set if the server shows a saved history, which ends at this time. */
      readonly endMs?: number;
      readonly loadRecording?: (() => ClientConfig) | undefined;
    }
  /** Each user brings a bearer token, which the API server authenticates. */
  | (Address & { readonly mode: "shared"; readonly recording?: Address | undefined });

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
    const endMs = access.mode === "personal" ? access.endMs : undefined;
    const entry = this.#byToken.get(token) ?? { user: new User(apiOf(access, token), endMs), tabs: 0 };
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

function apiOf(access: Access, token: string): Api {
  const withToken =
    ({ server, ca }: Address) =>
    (): ClientConfig => ({
      servers: [server],
      ca,
      token,
      certificate: undefined,
      key: undefined,
      namespace: undefined,
    });
  const [load, loadRecording] =
    access.mode === "personal"
      ? [access.loadKubeconfig, access.loadRecording]
      : [withToken(access), access.recording && withToken(access.recording)];
  return new Api(load, undefined, loadRecording && new Api(loadRecording));
}

function isSame(a: string, b: string): boolean {
  const digest = (text: string): Buffer => createHash("sha256").update(text).digest();
  return timingSafeEqual(digest(a), digest(b));
}
