// The counterfactual test for a claim that is not bound: who removed or changed what it asks for, or made it ask for
// that.
import { fieldAt, jsonEqual, listAt, textAt } from "@keelson/api";
import { builtinRef, displayName, type Found, type ObjectRef } from "@keelson/history";
import { isCreation, isDeletion, touches } from "./edits.ts";
import { existenceOf } from "./references.ts";
import type { Dependency } from "./steps.ts";
import { findCause, type DiagnosisContext } from "./counterfactual.ts";
import type { Verdict } from "./verdict.ts";

/** `missing` is its StorageClass or its volume. */
export async function whyClaimLacks(context: DiagnosisContext, claim: Found, missing: ObjectRef): Promise<Verdict> {
  const origin = await originOf(context, claim);
  return findCause(context, {
    healthy: undefined,
    dependencies: [existenceOf(missing), creationOf(origin)],
    passes: async (state) => (await state.get(origin)) === undefined || (await state.get(missing)) !== undefined,
    kind: "reference",
    outcome: `${displayName(missing)} exists or is not needed`,
  });
}

/** What a provisioner does is not in the cluster's state, so there are only suspects. */
export async function whyClaimIsUnbound(context: DiagnosisContext, claim: Found): Promise<Verdict> {
  const className = textAt(claim.object, "spec", "storageClassName");
  const classes: Dependency = {
    ref: builtinRef("storageclasses.storage.k8s.io", "", ""),
    weigh: (edit, { before, after }) => {
      const isDefault = (one: typeof before): boolean =>
        textAt(one, "metadata", "annotations", defaultClass) === "true";
      if (isDefault(before) && !isDefault(after) && className === "")
        return { weight: 8, reason: "storage", text: "the cluster lost its default StorageClass" };
      if (textAt(after, "metadata", "name") !== className) return undefined;
      if (isDefault(after) && !isDefault(before))
        return { weight: 6, reason: "storage", text: "it made the claim's StorageClass the default" };
      if (!touches(edit, "provisioner", "parameters", "allowedTopologies")) return undefined;
      return { weight: isCreation(edit) ? 2 : 8, reason: "storage", text: "it changed the claim's StorageClass" };
    },
  };
  const volumes: Dependency = {
    ref: builtinRef("persistentvolumes", "", ""),
    weigh: (edit, { before }) => {
      const wasFree = fieldAt(before, "spec", "claimRef") === undefined;
      const wasCandidate = wasFree && jsonEqual(textAt(before, "spec", "storageClassName"), className);
      const lead = { weight: 5, reason: "storage", text: "the claim could have had this volume" } as const;
      return wasCandidate && isDeletion(edit) ? lead : undefined;
    },
  };
  const dependencies = [classes, volumes, creationOf(await originOf(context, claim))];
  return findCause(context, { healthy: undefined, dependencies, passes: undefined, kind: "reference", outcome: "" });
}

const defaultClass = "storageclass.kubernetes.io/is-default-class";

/** The StatefulSet that the claim is named after, or else the claim. */
async function originOf({ present }: DiagnosisContext, { ref }: Found): Promise<ObjectRef> {
  const stem = ref.name.replace(/-\d+$/, "");
  const set = (await present.list("statefulsets.apps", ref.namespace)).find((one) =>
    listAt(one.object, "spec", "volumeClaimTemplates").some(
      (template) => `${textAt(template, "metadata", "name")}-${one.ref.name}` === stem,
    ),
  );
  return set?.ref ?? ref;
}

/** What a claim asks for cannot be edited, only replaced. */
function creationOf(ref: ObjectRef): Dependency {
  const lead = { weight: 3, reason: "storage", text: "it asked for this volume", isOrigin: true } as const;
  const fields = ["spec.storageClassName", "spec.volumeClaimTemplates"];
  return { ref, weigh: (edit) => (!isDeletion(edit) && touches(edit, ...fields) ? lead : undefined) };
}
