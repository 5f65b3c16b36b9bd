// Notes which objects the controllers fail to create, and why. They try again and again, so a refusal that is recent when
// the copy is at rest is one that lasts.
import { controllerOf, keyOf, type KubeObject, type ResourceType } from "@keelson/api";
import type { ApiClient } from "@keelson/control";
import type { Clock } from "@keelson/ports";

export type RefusedCreate = { readonly type: ResourceType; readonly object: KubeObject; readonly message: string };

export class RefusedCreates {
  /** Like the given client. */
  readonly client: ApiClient;
  /** By kind and controller, or by key for an object that has no controller. */
  readonly #latest = new Map<string, RefusedCreate & { readonly atMs: number }>();

  constructor(client: ApiClient, clock: Clock) {
    const create: ApiClient["create"] = async (type, sent, options) => {
      const outcome = await client.create(type, sent, options);
      if (outcome.ok || outcome.status.code === 409) return outcome;
      const object = sent as KubeObject;
      const id = `${type.kind}/${controllerOf(object)?.uid ?? keyOf(object)}`;
      this.#latest.set(id, { type, object, message: outcome.status.message, atMs: clock.monoMs() });
      return outcome;
    };
    this.client = { ...client, create };
  }

  since(monoMs: number): readonly RefusedCreate[] {
    return [...this.#latest.values()].filter(({ atMs }) => atMs >= monoMs);
  }
}
