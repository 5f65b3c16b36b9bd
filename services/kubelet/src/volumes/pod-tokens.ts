// Service account tokens for one pod's projected volumes: requested once, refreshed before they expire, and kept while
// still valid if the API is unavailable.
import { resources, type Pod, type ServiceAccountTokenProjection } from "@keelson/api";
import { AppError, type Prng } from "@keelson/base";
import { tokenLifetime } from "@keelson/pods";
import type { Clock } from "@keelson/ports";
import type { ApiClient } from "@keelson/control";
import { tokenJitterMs, volumeRetryMs } from "../limits.ts";

type World = { readonly client: ApiClient; readonly clock: Clock; readonly prng: Prng };
type Held = { readonly token: string; readonly refreshMs: number; readonly expiresMs: number };
export type TokenAnswer = { readonly token: string } | { readonly problem: string };

export class PodTokens {
  readonly #world: World;
  readonly #held = new Map<string, Held>();

  constructor(world: World) {
    this.#world = world;
  }

  /** When the next one is to be replaced; undefined: there is none. */
  get refreshMs(): number | undefined {
    return this.#held.size === 0 ? undefined : Math.min(...[...this.#held.values()].map(({ refreshMs }) => refreshMs));
  }

  /** `onDisk`: what an earlier kubelet left in the volume for this request. */
  async get(
    pod: Pod,
    request: ServiceAccountTokenProjection,
    onDisk: () => Promise<string | undefined>,
  ): Promise<TokenAnswer> {
    const id = JSON.stringify([request.audience ?? "", request.expirationSeconds ?? 0]);
    const nowMs = this.#world.clock.wallMs();
    const held = this.#held.get(id) ?? this.#hold(id, await onDisk());
    if (held !== undefined && nowMs < held.refreshMs) return held;
    const answer = await this.#ask(pod, request);
    if ("token" in answer) return this.#hold(id, answer.token) ?? answer;
    if (held === undefined || nowMs >= held.expiresMs) return answer;
    this.#held.set(id, { ...held, refreshMs: nowMs + volumeRetryMs });
    return held;
  }

  #hold(id: string, token: string | undefined): Held | undefined {
    const life = token === undefined ? undefined : tokenLifetime(token);
    if (token === undefined || life === undefined) return undefined;
    const held = {
      token,
      expiresMs: life.expiresMs,
      refreshMs: life.refreshMs - this.#world.prng.below(tokenJitterMs),
    };
    this.#held.set(id, held);
    return held;
  }

  async #ask(
    { metadata, spec }: Pod,
    { audience = "", expirationSeconds = 3600 }: ServiceAccountTokenProjection,
  ): Promise<TokenAnswer> {
    const body = {
      apiVersion: "authentication.k8s.io/v1",
      kind: "TokenRequest",
      spec: {
        audiences: audience === "" ? [] : [audience],
        expirationSeconds,
        boundObjectRef: { apiVersion: "v1", kind: "Pod", name: metadata?.name, uid: metadata?.uid },
      },
    };
    const key = `${metadata?.namespace}/${spec?.serviceAccountName ?? "default"}`;
    try {
      const made = await this.#world.client.createSubresource<{ readonly status?: { readonly token?: string } }>(
        resources.serviceaccounts,
        key,
        "token",
        body,
      );
      return made.ok ? { token: made.object.status?.token ?? "" } : { problem: made.status.message };
    } catch (error) {
      if (error instanceof AppError) return { problem: error.message };
      throw error;
    }
  }
}
