// Runs the model of findings on the history's view of the cluster, or on that view without some changes. It reads only
// what the model asks for, and only what the caller may read.
import { diagnose, type Diagnosis, type Input, type Read, strip, type Unreadable } from "@keelson/findings";
import { type Found, isLease, isResource, keyOfRef, type ObjectRef } from "@keelson/history";
import { modelReadsMax, modelRoundsMax } from "./limits.ts";
import type { WhatIf } from "./what-if.ts";

/** The findings of one object and those that they follow from, with all that the model has read for them. */
export async function examine(state: WhatIf, ref: ObjectRef): Promise<Diagnosis & { readonly input: Input }> {
  const objects: Found[] = [];
  const reads: Read[] = [];
  const unreadable: Unreadable[] = [];
  const knownServices: ObjectRef[] = [];
  const { kinds, nowMs } = state;
  const input = { objects, reads, unreadable, knownServices, kinds, nowMs, hasHistory: true };
  let wanted: readonly Read[] = [ref];
  for (let round = 1; ; round++) {
    for (const read of wanted) {
      // The history leaves out the renewals of Leases, so their holders would all seem to have stopped.
      const { found, isWhole } = isLease(read) ? { found: [], isWhole: false } : await state.read(read);
      objects.push(...found.map((one) => ({ ref: one.ref, object: strip(one.ref, one.object) })));
      if (isResource(read, "services")) knownServices.push(...(await state.everExisting(read)));
      if (isWhole) reads.push(read);
      else unreadable.push({ read, reason: `the history does not show all of ${keyOfRef(read)}` });
    }
    const diagnosis = diagnose(input, { type: "object", ref });
    wanted = diagnosis.missed.slice(0, modelReadsMax - reads.length - unreadable.length);
    if (wanted.length === 0 || round === modelRoundsMax) return { ...diagnosis, input };
  }
}
