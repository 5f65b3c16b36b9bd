// Tracks webhook reinvocation. If a mutating webhook changed the object, all built-in plug-ins run a second time, as do
// the webhooks with reinvocationPolicy IfNeeded that were called before a change.
import { jsonEqual, type KubeObject } from "@keelson/api";

export class Reinvocation {
  #isSecond = false;
  #changed = false;
  #calledBefore = new Set<string>();
  readonly #due = new Set<string>();
  #output: KubeObject | undefined;

  get isSecond(): boolean {
    return this.#isSecond;
  }

  /** Starts the second round and returns true, if one is needed. */
  startSecond(): boolean {
    this.#isSecond = this.#changed;
    return this.#isSecond;
  }

  /** Call before a round's webhooks. Changes that plug-ins made since the first round also trigger reinvocation. */
  begin(object: KubeObject): void {
    if (this.#isSecond && !jsonEqual(object, this.#output)) this.#markEarlierForReinvocation();
  }

  end(object: KubeObject): void {
    this.#output = object;
  }

  /** Whether to call the webhook. The second round only reinvokes; it never calls a webhook for the first time. */
  isDue(webhook: string): boolean {
    return !this.#isSecond || this.#due.has(webhook);
  }

  /** Records a call to `webhook`, and whether it changed the object. */
  called(webhook: string, did: { readonly change: boolean; readonly wantsMore: boolean }): void {
    if (did.change) {
      this.#markEarlierForReinvocation();
      this.#changed = true;
    }
    if (did.wantsMore) this.#calledBefore.add(webhook);
  }

  #markEarlierForReinvocation(): void {
    for (const webhook of this.#calledBefore) this.#due.add(webhook);
    this.#calledBefore = new Set();
  }
}
