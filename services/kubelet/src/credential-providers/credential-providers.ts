// The credentials that the node's image credential providers have for a pod's image. As upstream, a provider that fails
// does not stop the pull, since the image may be public or the pod may have a pull Secret.
import { type Pod, resources } from "@keelson/api";
import { AppError, type Prng } from "@keelson/base";
import type { ApiClient } from "@keelson/control";
import { matchesImage, matchingCredentials, type RegistryCredential, repositoryOf } from "@keelson/pods";
import type { Clock, Programs, Telemetry } from "@keelson/ports";
import { PodTokens } from "../volumes/pod-tokens.ts";
import { type Identity, Provider } from "./provider.ts";
import type { ProviderConfig, TokenAttributes } from "./provider-config.ts";

export type CredentialProvidersWorld = {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly prng: Prng;
  readonly programs: Programs;
  readonly telemetry: Telemetry;
  /** The node's pods. */
  readonly pods: () => readonly Pod[];
};

type ProvidedLogin = {
  readonly credential: RegistryCredential;
  /** The provider was not told of a service account, so every pod of the node would get it. */
  readonly isNodes: boolean;
};

export type ProvidedCredentials = {
  readonly logins: readonly ProvidedLogin[];
  /** The names of the providers that failed. */
  readonly failed: readonly string[];
};

export class CredentialProviders {
  readonly #world: CredentialProvidersWorld;
  readonly #providers: readonly Provider[];
  /** By the pod's UID. */
  readonly #tokens = new Map<string, PodTokens>();
  readonly #errors;

  constructor(world: CredentialProvidersWorld, configs: readonly ProviderConfig[]) {
    this.#world = world;
    this.#providers = configs.map((config) => new Provider(world, config));
    this.#errors = world.telemetry.metrics.counter(
      "kubelet_credential_provider_plugin_errors_total",
      "Failures of image credential providers.",
    );
  }

  async lookUp(image: string, pod: Pod): Promise<ProvidedCredentials> {
    const repository = repositoryOf(image);
    const logins: ProvidedLogin[] = [];
    const failed: string[] = [];
    for (const provider of this.#providers) {
      const { matchImages, name, token } = provider.config;
      if (!matchImages.some((pattern) => matchesImage(pattern, repository))) continue;
      try {
        const identity = token && (await this.#identityOf(pod, token));
        if (identity === "ineligible") continue;
        const credentials = matchingCredentials(repository, await provider.credentials(repository, identity));
        logins.push(...credentials.map((credential) => ({ credential, isNodes: identity === undefined })));
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
        this.#world.telemetry.logger.log("warn", "an image credential provider failed", {
          name,
          image,
          reason: error.message,
        });
        this.#errors.add(1, { plugin_name: name });
        failed.push(name);
      }
    }
    return { logins, failed };
  }

  /** Undefined for a static pod, which has no service account. Required annotations are how a workload opts in. */
  async #identityOf(pod: Pod, attributes: TokenAttributes): Promise<Identity | "ineligible" | undefined> {
    const name = pod.spec?.serviceAccountName ?? "";
    if (name === "") return attributes.requiresServiceAccount ? "ineligible" : undefined;
    const account = await this.#world.client.get(resources.serviceaccounts, `${pod.metadata?.namespace}/${name}`);
    if (!account.ok) throw new AppError("kubelet.credential-provider", account.status.message);
    const all = new Map(Object.entries(account.object.metadata.annotations ?? {}));
    const { audience, cacheType, optionalAnnotations, requiredAnnotations } = attributes;
    if (!requiredAnnotations.every((key) => all.has(key))) return "ineligible";
    const keys = [...requiredAnnotations, ...optionalAnnotations].filter((key) => all.has(key));
    const annotations = Object.fromEntries(keys.map((key) => [key, all.get(key) ?? ""]));
    const answer = await this.#tokensOf(pod).get(pod, { audience, path: "" }, () => Promise.resolve(undefined));
    if ("problem" in answer) throw new AppError("kubelet.credential-provider", answer.problem);
    const { token } = answer;
    const cacheKey = JSON.stringify([account.object.metadata.uid, annotations, cacheType === "Token" ? token : ""]);
    return { token, annotations, cacheKey };
  }

  #tokensOf(pod: Pod): PodTokens {
    const present = new Set(this.#world.pods().map(({ metadata }) => metadata?.uid));
    for (const uid of this.#tokens.keys()) if (!present.has(uid)) this.#tokens.delete(uid);
    const uid = pod.metadata?.uid ?? "";
    const tokens = this.#tokens.get(uid) ?? new PodTokens(this.#world);
    this.#tokens.set(uid, tokens);
    return tokens;
  }
}
