// The counterfactual test for an object or a key that a pod needs and that is missing.
import { isTerminating, type JsonObject } from "@keelson/api";
import { admissionNeedsOf, type Need, satisfies, startNeedsOf } from "@keelson/findings";
import { displayName, keyOfRef, type ObjectRef } from "@keelson/history";
import { isCreation, isDeletion, touches } from "./edits.ts";
import { timelineOf } from "./last-healthy.ts";
import type { Dependency } from "./steps.ts";
import { findCause, type DiagnosisContext } from "./counterfactual.ts";
import type { Verdict } from "./verdict.ts";
import { type Subject, templateDependency } from "./workload.ts";

/** What a pod needs to be created and to start. */
export function podNeedsOf(pod: JsonObject): readonly Need[] {
  return [...admissionNeedsOf(pod), ...startNeedsOf(pod)];
}

/** Who removed the object or its key, or made the pod need it. */
export async function whyMissing(context: DiagnosisContext, subject: Subject, { ref, key }: Need): Promise<Verdict> {
  const { started } = await timelineOf(context.reader, subject);
  const isSame = (other: Need): boolean => keyOfRef(other.ref) === keyOfRef(ref) && other.key === key;
  const what = key === "" ? displayName(ref) : `the key ${key} of ${displayName(ref)}`;
  const lead = { weight: 5, reason: "template", text: "it changed what the pod needs" } as const;
  return findCause(context, {
    healthy: started,
    dependencies: [
      existenceOf(ref),
      templateDependency(subject, {
        healthy: started?.pod,
        weigh: ({ path }) => (path[0] === "spec" ? lead : undefined),
      }),
    ],
    passes: async (state) => {
      const pod = state.podOf(subject);
      if (pod === undefined || !podNeedsOf(pod).some(isSame)) return true;
      const object = await state.get(ref);
      return satisfies(object, key) && !isTerminating(object);
    },
    kind: "reference",
    outcome: `${what} exists or is not needed`,
  });
}

/** An object's deletion, and the removal of its keys. */
export function existenceOf(ref: ObjectRef): Dependency {
  return {
    ref,
    weigh: (edit) => {
      if (isDeletion(edit)) return { weight: 8, reason: "configuration", text: `it deleted ${displayName(ref)}` };
      if (isCreation(edit) || !touches(edit, "data", "binaryData")) return undefined;
      return { weight: edit.after === undefined ? 8 : 1, reason: "configuration", text: "it changed the keys" };
    },
  };
}
