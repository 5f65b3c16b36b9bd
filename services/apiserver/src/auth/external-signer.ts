// --service-account-signing-endpoint: a gRPC service on a Unix socket signs the service account tokens, so that the private
// key is never in this process. Its public keys are fetched as often as it asks, and when a token names an unknown one.
import { isJsonObject, type JsonObject, parseJson, stringAt } from "@keelson/api";
import {
  AppError,
  decodeBase64Loose,
  encodeBase64,
  encodeBase64Url,
  type Init,
  messageOf,
  text,
  utf8,
} from "@keelson/base";
import {
  type Clock,
  type Logger,
  type RpcChannel,
  RpcError,
  type RpcMethod,
  rpcStatus,
  type Scope,
} from "@keelson/ports";
import { ExternalJWTSigner } from "@keelson/wire/external";
import {
  signerKeysEveryMs,
  signerReconnectMs,
  signerRetryMs,
  signerStartWaitMs,
  signerTimeoutMs,
  tokenSecondsMax,
  tokenSecondsMin,
} from "../limits.ts";
import type { TokenKeys } from "../world.ts";

export type SignerParts = {
  readonly channel: RpcChannel;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly scope: Scope;
  /** Returns the verifier of one public key in PEM. Throws an AppError if it is unusable. */
  readonly parse: (pem: string) => TokenKeys;
};

export type SignerConfig = { readonly issuers: readonly string[]; readonly tokenSecondsMax: number };

type PublicKey = { readonly id: string; readonly isExcluded: boolean; readonly verifier: TokenKeys };
type Claims = Readonly<Record<string, unknown>>;

const signingAlgorithms: readonly string[] = ["RS256", "ES256", "ES384", "ES512"];
const keyIdLengthMax = 1024;
const refreshMsMax = 86_400_000;

/** Waits for the signer, and returns its keys and the longest lifetime of a token. Rejects with AppError `jwt.signer`. */
export async function connectSigner(
  parts: SignerParts,
  config: SignerConfig,
): Promise<{ readonly tokenKeys: TokenKeys; readonly tokenSecondsMax: number }> {
  // The signer may start after this server.
  const metadata = await whenAvailable(parts, signerStartWaitMs, () =>
    call(parts.channel, ExternalJWTSigner.Metadata, {}),
  );
  const seconds = metadata.maxTokenExpirationSeconds;
  if (seconds < tokenSecondsMin)
    throw signerError(`allows tokens of ${seconds} seconds, and ${tokenSecondsMin} are needed`);
  const isLimited = config.tokenSecondsMax !== tokenSecondsMax;
  if (isLimited && config.tokenSecondsMax > seconds)
    throw signerError(`allows tokens of ${seconds} seconds, which is less than --service-account-max-token-expiration`);
  const signer = new ExternalSigner(parts, config.issuers);
  await signer.refresh();
  parts.scope.run("signer's keys", (scope) => signer.follow(scope));
  return { tokenKeys: signer, tokenSecondsMax: Math.min(config.tokenSecondsMax, seconds) };
}

/** Tries again while the signer cannot be reached. None of its calls has an effect. */
async function whenAvailable<T>({ clock, scope }: SignerParts, waitMs: number, attempt: () => Promise<T>): Promise<T> {
  for (const endMs = clock.monoMs() + waitMs; ; await scope.sleep(signerReconnectMs)) {
    try {
      return await attempt();
    } catch (error) {
      if (!(error instanceof AppError) || !error.retryable || scope.stopped || clock.monoMs() >= endMs) throw error;
    }
  }
}

class ExternalSigner implements TokenKeys {
  readonly #parts: SignerParts;
  readonly #issuers: readonly string[];
  #keys: readonly PublicKey[] = [];
  #refreshMs = signerRetryMs;
  #fetching: Promise<void> | undefined;
  /** When a presented token last caused a fetch. */
  #promptedMs = Number.NEGATIVE_INFINITY;

  constructor(parts: SignerParts, issuers: readonly string[]) {
    this.#parts = parts;
    this.#issuers = issuers;
  }

  get algorithms(): readonly string[] {
    return [...new Set(this.#published().flatMap(({ verifier }) => verifier.algorithms))];
  }

  async jwks(): ReturnType<TokenKeys["jwks"]> {
    const keys = this.#published().map(async ({ id, verifier }) => ({ ...(await verifier.jwks()).keys[0], kid: id }));
    return { keys: await Promise.all(keys) };
  }

  /** Returns only a token that a published key verifies. Waits for a signer that restarts. */
  sign(claims: Claims): Promise<string> {
    return whenAvailable(this.#parts, signerTimeoutMs, () => this.#sign(claims));
  }

  async #sign(claims: Claims): Promise<string> {
    const payload = encodeBase64Url(utf8(JSON.stringify(claims)));
    const { header, signature } = await call(this.#parts.channel, ExternalJWTSigner.Sign, { claims: payload });
    const { alg, kid, typ, ...others } = segmentOf(header);
    const isAllowed =
      typ === "JWT" && typeof alg === "string" && signingAlgorithms.includes(alg) && Object.keys(others).length === 0;
    if (!isAllowed || typeof kid !== "string" || kid === "")
      throw signerError(`must return a header with only typ JWT, a kid, and an alg of ${signingAlgorithms.join(", ")}`);
    if (!this.#knows(kid)) await this.refresh();
    const token = `${header}.${payload}.${signature}`;
    if ((await verifyWith(this.#published(), token, kid)) === undefined)
      throw signerError(`returned a signature that none of its keys for OIDC discovery with the ID "${kid}" verifies`);
    return token;
  }

  async verify(token: string): Promise<Claims | undefined> {
    const [header = "", payload = ""] = token.split(".", 2);
    const kid = stringAt(segmentOf(header), "kid");
    // The tokens of other issuers always have unknown keys.
    if (kid !== "" && !this.#knows(kid) && this.#issuers.includes(stringAt(segmentOf(payload), "iss")))
      await this.#refreshForToken();
    return verifyWith(this.#keys, token, kid);
  }

  /** Concurrent callers share one call. After a failure, the previous keys stay in use. */
  refresh(): Promise<void> {
    return (this.#fetching ??= this.#fetch().finally(() => (this.#fetching = undefined)));
  }

  async follow(scope: Scope): Promise<void> {
    for (let isCurrent = true; ; isCurrent = await this.#tryRefresh()) {
      await scope.sleep(isCurrent ? this.#refreshMs : signerRetryMs);
      if (scope.stopped) return this.#parts.channel.close();
    }
  }

  /** Anyone can present a token with an unknown key, so the fetches that tokens cause have a minimum interval. */
  async #refreshForToken(): Promise<void> {
    if (this.#fetching === undefined) {
      const nowMs = this.#parts.clock.monoMs();
      if (nowMs - this.#promptedMs < signerKeysEveryMs) return;
      this.#promptedMs = nowMs;
    }
    await this.#tryRefresh();
  }

  async #tryRefresh(): Promise<boolean> {
    try {
      await this.refresh();
      return true;
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      this.#parts.logger.log("warn", "kept the previous keys of the external signer", { cause: messageOf(error) });
      return false;
    }
  }

  async #fetch(): Promise<void> {
    const { keys, refreshHintSeconds } = await call(this.#parts.channel, ExternalJWTSigner.FetchKeys, {});
    if (refreshHintSeconds <= 0) throw signerError("returned no positive refresh_hint_seconds");
    if (keys.length === 0) throw signerError("returned no keys");
    this.#keys = keys.map(({ keyId, key, excludeFromOidcDiscovery }) => {
      if (keyId === "" || keyId.length > keyIdLengthMax)
        throw signerError(`returned a key ID that is empty or longer than ${keyIdLengthMax} characters`);
      const verifier = this.#parts.parse(
        `-----BEGIN PUBLIC KEY-----\n${encodeBase64(key)}\n-----END PUBLIC KEY-----\n`,
      );
      return { id: keyId, isExcluded: excludeFromOidcDiscovery, verifier };
    });
    this.#refreshMs = Math.min(refreshHintSeconds * 1000, refreshMsMax);
  }

  #knows(kid: string): boolean {
    return this.#keys.some(({ id }) => id === kid);
  }

  #published(): readonly PublicKey[] {
    return this.#keys.filter(({ isExcluded }) => !isExcluded);
  }
}

/** A token without a key ID is tried with every key. */
async function verifyWith(keys: readonly PublicKey[], token: string, kid: string): Promise<Claims | undefined> {
  for (const { verifier } of keys.filter(({ id }) => kid === "" || id === kid)) {
    const claims = await verifier.verify(token);
    if (claims !== undefined) return claims;
  }
  return undefined;
}

/** The fields of a token's header or payload; none if it is malformed. */
function segmentOf(segment: string): JsonObject {
  const parsed = parseJson(text(decodeBase64Loose(segment) ?? new Uint8Array(0)));
  return parsed.ok && isJsonObject(parsed.value) ? parsed.value : {};
}

async function call<Request, Response>(
  channel: RpcChannel,
  method: RpcMethod<Request, Response>,
  request: Init<Request>,
): Promise<Response> {
  try {
    return await channel.unary(method, request, { timeoutMs: signerTimeoutMs });
  } catch (error) {
    if (!(error instanceof RpcError)) throw error;
    const options = { retryable: error.status === rpcStatus.unavailable, cause: error };
    throw new AppError("jwt.signer", `the external signer failed: ${messageOf(error)}`, options);
  }
}

function signerError(problem: string): AppError {
  return new AppError("jwt.signer", `the external signer ${problem}`);
}
