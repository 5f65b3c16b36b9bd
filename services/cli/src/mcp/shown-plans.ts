// The plans of undo that an agent has been shown. Only such a plan can be applied: once, soon, and if it is still the same.
import { createHash, randomUUID } from "node:crypto";
import type { UndoPlan } from "@keelson/undo";
import { shownPlanMsMax, shownPlansMax } from "./limits.ts";

type Shown = { readonly request: string; readonly digest: string; readonly atMs: number };

/** A plan holds the values of Secrets. So its ID is random, and its digest never leaves this process. */
export class ShownPlans {
  readonly #plans = new Map<string, Shown>();

  /** Returns the ID with which the same `request` can apply the plan. */
  add(request: string, plan: UndoPlan, nowMs: number): string {
    const id = randomUUID();
    this.#plans.set(id, { request, digest: digestOf(plan), atMs: nowMs });
    const [oldest = ""] = this.#plans.keys();
    if (this.#plans.size > shownPlansMax) this.#plans.delete(oldest);
    return id;
  }

  /** Uses the ID up. Returns why `plan` may not be applied with it, or undefined if it may. */
  redeem(id: string, { request, plan }: { request: string; plan: UndoPlan }, nowMs: number): string | undefined {
    const shown = this.#plans.get(id);
    this.#plans.delete(id);
    if (shown === undefined || nowMs - shown.atMs > shownPlanMsMax) return "this planId is unknown, used or expired";
    if (shown.request !== request) return "this planId was given for other arguments";
    return shown.digest === digestOf(plan) ? undefined : "the plan has changed since it was shown";
  }
}

/** Covers all that is written, and all that was said about it. `reason` is left out: for `10m` it names a new revision. */
function digestOf({ steps, conflicts, notes, destroys }: UndoPlan): string {
  return createHash("sha256").update(JSON.stringify({ steps, conflicts, notes, destroys })).digest("hex");
}
