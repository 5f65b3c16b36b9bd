// Caches authorization decisions by the request's attributes except the object name. Most decisions do not depend on
// the name, and the same few requests recur constantly.
import type { Attributes } from "@keelson/rest";
import { cachedDecisionsMax } from "../limits.ts";

function cacheKeyOf({ user, verb, group, resource, subresource, namespace }: Attributes): string {
  return JSON.stringify([user.name, user.groups, verb, group, resource, subresource, namespace]);
}

/** Cached decisions about resource requests, valid until their inputs change. */
export class DecisionCache<Answer> {
  readonly #known = new Map<string, Answer>();

  /** `answer` returns undefined if the decision depends on more than the cache key. */
  about(attributes: Attributes, answer: () => Answer | undefined): Answer | undefined {
    if (!attributes.isResource) return undefined;
    const question = cacheKeyOf(attributes);
    const known = this.#known.get(question);
    if (known !== undefined) return known;
    const found = answer();
    if (found === undefined) return undefined;
    if (this.#known.size >= cachedDecisionsMax) this.#known.clear();
    this.#known.set(question, found);
    return found;
  }
}
