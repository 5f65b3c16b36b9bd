// Service account tokens for one pod's projected volumes: requested once, refreshed before they expire, and kept while
// still valid if the API is unavailable.
import { resources, type Pod, type ServiceAccountTokenProjection } from "@keelson/api";
import { AppError, type Prng } from "@keelson/base";
import { tokenIssuedMs, tokenLifetime } from "@keelson/pods";
import type { Clock } from "@keelson/ports";
import type { ApiClient } from "@keelson/control";
import { clockStepMinMs, tokenJitterMs, volumeRetryMs } from "../limits.ts";
import { RefreshTime } from "./refresh-time.ts";

type World = { readonly client: ApiClient; readonly clock: Clock; readonly prng: Prng };
/** `expiresMs` is monotonic. */
type Held = { readonly token: string; readonly refresh: RefreshTime; readonly expiresMs: number };
export type TokenAnswer = { readonly token: string } | { readonly problem: string };

export class PodTokens {
  readonly #world: World;
  readonly #held = new Map<string, Held>();

  constructor(world: World) {
    this.#world = world;
  }

  /** The time until the next one is to be replaced; infinite if there is none. */
  get refreshInMs(): number {
    return Math.min(...[...this.#held.values()].map(({ refresh }) => refresh.leftMs));
  }

  /** `onDisk`: what an earlier kubelet left in the volume for this request. */
  async get(
    pod: Pod,
    request: ServiceAccountTokenProjection,
    onDisk: () => Promise<string | undefined>,
  ): Promise<TokenAnswer> {
    const id = JSON.stringify([request.audience ?? "", request.expirationSeconds ?? 0]);
    const { clock } = this.#world;
    const held = this.#held.get(id) ?? this.#adopt(id, await onDisk());
    if (held !== undefined && held.refresh.leftMs > 0) return held;
    const answer = await this.#ask(pod, request);
    if ("token" in answer) return this.#hold(id, answer.token, 0) ?? answer;
    if (held === undefined) return answer;
    const isExpired = clock.monoMs() >= held.expiresMs;
    if (isExpired) this.#held.delete(id);
    else this.#held.set(id, { ...held, refresh: new RefreshTime(clock, volumeRetryMs) });
    return isExpired ? answer : held;
  }

  /** The age of a token from the future is unknown, so it is replaced at once. */
  #adopt(id: string, token = ""): Held | undefined {
    const ageMs = this.#world.clock.wallMs() - (tokenIssuedMs(token) ?? 0);
    const held = this.#hold(id, token, Math.max(0, ageMs));
    return held === undefined || ageMs > -clockStepMinMs
      ? held
      : { ...held, refresh: new RefreshTime(this.#world.clock, 0) };
  }

  #hold(id: string, token: string, ageMs: number): Held | undefined {
    const { clock, prng } = this.#world;
    const [life, issuedMs] = [tokenLifetime(token), tokenIssuedMs(token)];
    if (life === undefined || issuedMs === undefined) return undefined;
    const held = {
      token,
      expiresMs: clock.monoMs() + life.expiresMs - issuedMs - ageMs,
      refresh: new RefreshTime(clock, life.refreshMs - issuedMs - ageMs - prng.below(tokenJitterMs)),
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
