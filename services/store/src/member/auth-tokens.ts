// Authentication of callers. Simple tokens are issued through the Raft log, so every member knows them, and each member
// expires those unused for their TTL. JSON web tokens are stateless and carry the auth revision at which they were
// issued.
import { type Actor, type AuthEvent, type AuthView, etcdErrors, type Outcome } from "@keelson/etcd";
import type { Clock, RpcCallContext, TokenSigner } from "@keelson/ports";
import { BoundedMap } from "./bounded-map.ts";
import { authTokensMax, simpleTokenTtlMs } from "./limits.ts";

export type AuthTokenKind =
  /** An unused token expires after `ttlMs` (default 5 minutes). */
  | { readonly kind: "simple"; readonly ttlMs?: number }
  | { readonly kind: "jwt"; readonly signer: TokenSigner; readonly ttlMs: number };

export type AuthTokensOptions = {
  readonly clock: Clock;
  readonly auth: () => AuthView;
  readonly kind: AuthTokenKind;
  /** Whether the common name of a verified client certificate authenticates a user. */
  readonly certificateUsers: boolean;
  /** Resolves when everything that was written before the call has been applied here. */
  readonly caughtUp: () => Promise<void>;
};

interface Known {
  readonly user: string;
  usedMs: number;
}

export const nobody: Actor = { user: "", revision: 0 };

export class AuthTokens {
  readonly #options: AuthTokensOptions;
  /** In order of issue. */
  readonly #simple = new BoundedMap<string, Known>(authTokensMax);
  readonly #actors = new WeakMap<RpcCallContext, Actor>();

  constructor(options: AuthTokensOptions) {
    this.#options = options;
  }

  /** Signs a JWT for an authenticated user. Undefined for simple tokens, which go through the log. */
  sign(user: string, revision: number): string | undefined {
    const { kind, clock } = this.#options;
    if (kind.kind === "simple") return undefined;
    const exp = Math.floor((clock.wallMs() + kind.ttlMs) / 1000);
    return kind.signer.sign({ username: user, revision, exp });
  }

  /** Handles the event of an applied auth entry. */
  handle(event: AuthEvent): void {
    switch (event.kind) {
      case "token":
        this.#simple.set(event.token, { user: event.user, usedMs: this.#options.clock.monoMs() });
        return;
      case "forget-user":
        for (const [token, { user }] of this.#simple) if (user === event.user) this.#simple.delete(token);
        return;
      case "forget-all":
        this.#simple.clear();
    }
  }

  /** Authenticates the caller and remembers the result for `of`. Anonymous with auth off or without credentials. */
  async identify(context: RpcCallContext): Promise<Outcome<Actor>> {
    const { auth, certificateUsers } = this.#options;
    if (!auth().enabled) return { ok: true, value: nobody };
    const token = context.metadata["token"] ?? context.metadata["authorization"];
    let actor: Actor | undefined = nobody;
    if (token !== undefined) actor = await this.#actorOf(token.replace(/^Bearer /, ""));
    else if (certificateUsers && context.metadata["grpcgateway-accept"] === undefined) {
      const user = context.peerCommonName;
      if (user !== undefined && user !== "") actor = { user, revision: auth().revision };
    }
    if (actor === undefined) return { ok: false, error: etcdErrors.invalidAuthToken };
    this.#actors.set(context, actor);
    return { ok: true, value: actor };
  }

  /** What `identify` found for this call. */
  of(context: RpcCallContext): Actor {
    return this.#actors.get(context) ?? nobody;
  }

  async #actorOf(token: string): Promise<Actor | undefined> {
    const { kind } = this.#options;
    if (kind.kind === "jwt") return this.#readJwt(token, kind.signer);
    const known = this.#lookUp(token);
    if (known !== undefined || !/^[A-Za-z]{16}\.\d{1,16}$/.test(token)) return known;
    await this.#options.caughtUp(); // another member may have issued it a moment ago
    return this.#lookUp(token);
  }

  #lookUp(token: string): Actor | undefined {
    const known = this.#simple.get(token);
    if (known === undefined) return undefined;
    const now = this.#options.clock.monoMs();
    if (now - known.usedMs > (this.#options.kind.ttlMs ?? simpleTokenTtlMs)) {
      this.#simple.delete(token);
      return undefined;
    }
    known.usedMs = now;
    return { user: known.user, revision: this.#options.auth().revision };
  }

  #readJwt(token: string, signer: TokenSigner): Actor | undefined {
    const claims = signer.verify(token);
    if (claims === undefined) return undefined;
    const { username: user, revision, exp } = claims;
    if (typeof user !== "string" || user === "" || !Number.isSafeInteger(revision)) return undefined;
    if (typeof exp !== "number" || exp * 1000 <= this.#options.clock.wallMs()) return undefined;
    return { user, revision: revision as number };
  }
}
