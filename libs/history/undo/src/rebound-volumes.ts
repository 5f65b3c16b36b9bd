// Keeps the volumes that an undo binds to restored claims retained, and gives each its reclaim policy back once it is
// Bound. reclaim-policy.ts explains why no earlier write may do that.
import { isTerminating, type JsonObject, textAt } from "@keelson/api";
import { builtinRef, keyOfRef, uidOf } from "@keelson/history";
import { controllerWaitMs } from "./limits.ts";
import type { Remark, UndoStep, UpdateStep } from "./plan.ts";
import { reclaimPolicyOf, withReclaimPolicy, withRetain } from "./reclaim-policy.ts";
import { modify, pathOf, type UndoClient, waitUntil } from "./requests.ts";

type Suspended = { readonly step: UpdateStep; readonly policy: string };

/** The volumes that one run of a plan binds again. */
export class ReboundVolumes {
  readonly #keys: ReadonlySet<string>;
  readonly #suspended = new Map<string, Suspended>();

  constructor(steps: readonly UndoStep[]) {
    const binding = steps.filter((step) => step.action === "update" && step.claimUid !== undefined);
    this.#keys = new Set(binding.map(({ ref }) => keyOfRef(ref)));
  }

  /** True if the step's object is one of these volumes. */
  has({ ref }: UndoStep): boolean {
    return this.#keys.has(keyOfRef(ref));
  }

  /**
   * Returns what the step may write now. The policy is held back also if the step itself sets it, as in the
   * undo of a command that both retained a volume and deleted its claim.
   */
  safeVersion(step: UpdateStep, object: JsonObject): JsonObject {
    const key = keyOfRef(step.ref);
    if (!this.#keys.has(key)) return object;
    const policy = step.reclaimPolicy ?? reclaimPolicyOf(object);
    if (policy !== "Retain") this.#suspended.set(key, { step, policy });
    return withRetain(object);
  }

  /** Waits for the volume controller and restores the policies. Returns a remark for each volume that stays retained. */
  async restorePolicies(client: UndoClient): Promise<readonly Remark[]> {
    const remarks: Remark[] = [];
    const stays = ({ step, policy }: Suspended, reason: string): Remark => ({
      object: step.object,
      message: `keeps the reclaim policy Retain instead of ${policy}, because ${reason}. The same undo finishes this later`,
    });
    await waitUntil(client, controllerWaitMs, async () => {
      for (const [key, suspended] of this.#suspended) {
        const outcome = await restorePolicy(client, suspended);
        if (outcome === "unbound") continue;
        this.#suspended.delete(key);
        if (outcome !== "restored") remarks.push(stays(suspended, outcome.rejection));
      }
      return this.#suspended.size === 0;
    });
    return [...remarks, ...this.#suspended.values().map((one) => stays(one, "it is not bound to its claim yet"))];
  }
}

async function restorePolicy(
  client: UndoClient,
  { step, policy }: Suspended,
): Promise<"restored" | "unbound" | { readonly rejection: string }> {
  const claimRef = builtinRef(
    "persistentvolumeclaims",
    textAt(step.preview.after, "spec", "claimRef", "namespace"),
    textAt(step.preview.after, "spec", "claimRef", "name"),
  );
  const claim = await client.send("GET", pathOf({ apiVersion: "v1", ref: claimRef }));
  if (claim.code >= 300) return { rejection: textAt(claim.body, "message") };
  if (!isBound(claim.body)) return "unbound";
  // The write carries the resourceVersion of the version that was Bound, so it cannot land on a Released one.
  const change = (volume: JsonObject): JsonObject =>
    isBound(volume) && textAt(volume, "spec", "claimRef", "uid") === uidOf(claim.body)
      ? withReclaimPolicy(volume, policy)
      : volume;
  const { code, body } = await modify(client, step, { uid: step.uid, isDryRun: false, change });
  if (code >= 300) return { rejection: textAt(body, "message") };
  return reclaimPolicyOf(body) === policy ? "restored" : "unbound";
}

function isBound(object: JsonObject): boolean {
  return textAt(object, "status", "phase") === "Bound" && !isTerminating(object);
}
