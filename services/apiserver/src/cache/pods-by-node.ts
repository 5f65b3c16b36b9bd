// An index of pods by node, so that a kubelet's request costs time in proportion to its own pods, not the cluster's.
import { stringAt } from "@keelson/api";
import { AppError, compareBytes } from "@keelson/base";
import type { CachedObject } from "./cached-object.ts";

/** Empty for an unscheduled pod; undefined if the value is unreadable or not a pod. */
export function nodeOf(pod: CachedObject): string | undefined {
  try {
    const { outline } = pod;
    return outline.kind === "Pod" && outline.apiVersion === "v1" ? stringAt(outline, "spec", "nodeName") : undefined;
  } catch (error) {
    if (error instanceof AppError) return undefined;
    throw error;
  }
}

export class PodsByNode {
  readonly #pods = new Map<string | undefined, Set<CachedObject>>();

  add(pod: CachedObject): void {
    const node = nodeOf(pod);
    const pods = this.#pods.get(node);
    if (pods === undefined) this.#pods.set(node, new Set([pod]));
    else pods.add(pod);
  }

  delete(pod: CachedObject): void {
    const node = nodeOf(pod);
    const pods = this.#pods.get(node);
    if (pods?.delete(pod) === true && pods.size === 0) this.#pods.delete(node);
  }

  /** In key order. Includes pods whose node is unknown, so the caller must still filter. */
  on(node: string): CachedObject[] {
    const pods = [...(this.#pods.get(node) ?? []), ...(this.#pods.get(undefined) ?? [])];
    return pods.sort((a, b) => compareBytes(a.key, b.key));
  }
}
