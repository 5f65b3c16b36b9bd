// One image credential provider: runs its program (credentialprovider.kubelet.k8s.io), and caches what it answers.
import { isJsonObject, type JsonObject } from "@keelson/api";
import { AppError, parseDuration, tryParseJson } from "@keelson/base";
import type { RegistryCredential } from "@keelson/pods";
import type { Clock, Programs } from "@keelson/ports";
import { credentialProviders as limits } from "../limits.ts";
import type { ProviderConfig } from "./provider-config.ts";

/** The pod's service account, for a provider with `tokenAttributes`. */
export type Identity = {
  readonly token: string;
  readonly annotations: Readonly<Record<string, string>>;
  /** Equal for pods that may share credentials. */
  readonly cacheKey: string;
};

/** By image pattern. */
export type Credentials = ReadonlyMap<string, RegistryCredential>;

export class Provider {
  readonly config: ProviderConfig;
  readonly #world: { readonly clock: Clock; readonly programs: Programs };
  /** `untilMs` is monotonic. */
  readonly #cache = new Map<string, { readonly credentials: Credentials; readonly untilMs: number }>();
  readonly #running = new Map<string, Promise<Credentials>>();

  constructor(world: { readonly clock: Clock; readonly programs: Programs }, config: ProviderConfig) {
    this.#world = world;
    this.config = config;
  }

  /** Pods that ask for one repository at the same time share one run. Throws AppError. */
  async credentials(repository: string, identity: Identity | undefined): Promise<Credentials> {
    const keys = cacheKeys(repository, identity);
    const nowMs = this.#world.clock.monoMs();
    for (const [key, { untilMs }] of this.#cache) if (untilMs <= nowMs) this.#cache.delete(key);
    const cached = [keys.Image, keys.Registry, keys.Global].flatMap((key) => this.#cache.get(key) ?? []);
    if (cached[0] !== undefined) return cached[0].credentials;
    const run =
      this.#running.get(keys.Image) ?? this.#ask(repository, identity).finally(() => this.#running.delete(keys.Image));
    this.#running.set(keys.Image, run);
    return await run;
  }

  async #ask(repository: string, identity: Identity | undefined): Promise<Credentials> {
    const { defaultCacheMs, token } = this.config;
    const { cacheKeyType, cacheDuration, auth } = await this.#run(repository, identity);
    if (cacheKeyType !== "Image" && cacheKeyType !== "Registry" && cacheKeyType !== "Global")
      throw failure("its cacheKeyType is not Image, Registry or Global");
    const duration = cacheDuration ?? undefined;
    const cacheMs =
      duration === undefined ? defaultCacheMs : parseDuration(typeof duration === "string" ? duration : "");
    if (cacheMs === undefined) throw failure("its cacheDuration is not a duration");
    const credentials = credentialsIn(auth ?? {});
    // The cache would hand one pod's token to the others.
    if (
      token?.cacheType === "ServiceAccount" &&
      [...credentials.values()].some(({ password }) => password === identity?.token)
    )
      throw failure("it returned the service account token as a password, which needs cacheType: Token");
    const untilMs = this.#world.clock.monoMs() + cacheMs;
    if (this.#cache.size < limits.cacheEntriesMax)
      this.#cache.set(cacheKeys(repository, identity)[cacheKeyType], { credentials, untilMs });
    return credentials;
  }

  /** No error quotes the response, which holds credentials. */
  async #run(image: string, identity: Identity | undefined): Promise<JsonObject> {
    const { apiVersion, args, env, program } = this.config;
    const account = identity && {
      serviceAccountToken: identity.token,
      serviceAccountAnnotations: identity.annotations,
    };
    const input = `${JSON.stringify({ kind: "CredentialProviderRequest", apiVersion, image, ...account })}\n`;
    const { code, stdout, stderr } = await this.#world.programs.run(program, args, {
      input,
      env,
      timeoutMs: limits.timeoutMs,
    });
    if (code !== 0) throw failure(`exit code ${code}: ${stderr.trim().slice(-limits.errorLengthMax)}`);
    const response = tryParseJson(stdout);
    if (
      !isJsonObject(response) ||
      response["kind"] !== "CredentialProviderResponse" ||
      response["apiVersion"] !== apiVersion
    )
      throw failure(`its output is not a CredentialProviderResponse of ${apiVersion}`);
    return response;
  }
}

function cacheKeys(
  repository: string,
  identity: Identity | undefined,
): Record<"Image" | "Registry" | "Global", string> {
  const key = (scope: string): string => `${scope} ${identity?.cacheKey ?? ""}`;
  return { Image: key(repository), Registry: key(repository.split("/", 1)[0] ?? ""), Global: key("") };
}

function credentialsIn(auth: unknown): Credentials {
  if (!isJsonObject(auth)) throw failure("its auth is not a map");
  const entries = Object.entries(auth).map(([pattern, login]) => {
    const { username = "", password = "" } = isJsonObject(login) ? login : {};
    if (typeof username !== "string" || typeof password !== "string")
      throw failure("a username or password is not a string");
    return [pattern, { username, password, identityToken: "" }] as const;
  });
  return new Map(entries);
}

function failure(why: string): AppError {
  return new AppError("kubelet.credential-provider", why);
}
