// Decides whose credentials a browser tab acts with. The dashboard has none of its own.
import { createHash, randomBytes, timingSafeEqual } from "node:crypto";
import type { ClientConfig } from "@keelson/control";
import { Api } from "../cluster/api.ts";
import { RecordingApi } from "../cluster/recording-api.ts";
import { type Saved, User } from "../cluster/user.ts";
import { tableIdleMs } from "../limits.ts";
import { Credential, type CredentialOptions, isWellFormedToken } from "./credential.ts";

type Address = { readonly server: string; readonly ca: string | undefined };

/** With a recording, that serves the history and the past, and the cluster all else. */
export type Access =
  /** Anyone with the key acts with the kubeconfig's credentials. It is read again when they are rejected. */
  | {
      readonly mode: "personal";
      readonly key: string;
      readonly loadKubeconfig: () => ClientConfig;
      /** Set if the server is not the cluster's own. */
      readonly saved?: Saved;
      readonly loadRecording?: (() => ClientConfig) | undefined;
    }
  /** Each user brings a bearer token, which the API server authenticates. */
  | (Address & { readonly mode: "shared"; readonly recording?: Address | undefined });

/** `credential` is set if the tab has brought its own token. */
export type SignedIn = { readonly user: User; readonly credential?: Credential };

/** `signal` aborts when the tab is gone. */
export type Tab = Pick<CredentialOptions, "onExpired" | "onRejected"> & { readonly signal: AbortSignal };

type Owner = { readonly user: User; tabs: number; idle?: NodeJS.Timeout };

export function newKey(): string {
  return randomBytes(24).toString("base64url");
}

export class Users {
  readonly #access: Access;
  /** The one user of a personal dashboard, who outlasts their tabs for a while. */
  #owner: Owner | undefined;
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

  /** Undefined for a wrong key or a malformed token. */
  signIn(token: unknown, tab: Tab): SignedIn | undefined {
    const access = this.#access;
    if (!isWellFormedToken(token)) return undefined;
    if (access.mode === "shared") return withOwnToken(access, token, tab);
    if (!isSame(token, access.key)) return undefined;
    const { loadKubeconfig, loadRecording, saved } = access;
    const owner = (this.#owner ??= { user: new User(apiOf(loadKubeconfig, loadRecording), saved), tabs: 0 });
    owner.tabs++;
    clearTimeout(owner.idle);
    tab.signal.addEventListener("abort", () => {
      if (--owner.tabs === 0) owner.idle = setTimeout(() => this.close(), tableIdleMs).unref();
    });
    return { user: owner.user };
  }

  close(): void {
    this.#owner?.user.close();
    this.#owner = undefined;
  }
}

/** Tabs share nothing, so a token that one of them renews is of no use to another. */
function withOwnToken(access: Access & { mode: "shared" }, token: string, { signal, ...tab }: Tab): SignedIn {
  const none = { certificate: undefined, key: undefined, namespace: undefined };
  const checker = new Api(() => ({ ...none, servers: [access.server], ca: access.ca, token: undefined }));
  const isAccepted = async (one: string): Promise<boolean> => {
    const path = "/apis/authentication.k8s.io/v1/selfsubjectreviews";
    return (await checker.send("POST", path, {}, { authorization: `Bearer ${one}` })).code !== 401;
  };
  const credential = new Credential({ ...tab, token, isAccepted });
  const loaderOf =
    ({ server, ca }: Address) =>
    (): ClientConfig => ({
      ...none,
      servers: [server],
      ca,
      get token() {
        return credential.token;
      },
      renew: () => credential.renew(),
    });
  const user = new User(apiOf(loaderOf(access), access.recording && loaderOf(access.recording)));
  signal.addEventListener("abort", () => {
    user.close();
    checker.close();
  });
  return { user, credential };
}

function apiOf(load: () => ClientConfig, loadRecording: (() => ClientConfig) | undefined): Api {
  return new Api(load, undefined, loadRecording && new RecordingApi(loadRecording));
}

function isSame(a: string, b: string): boolean {
  const digest = (text: string): Buffer => createHash("sha256").update(text).digest();
  return timingSafeEqual(digest(a), digest(b));
}
