// Compares two clusters. A difference is excused only by an entry of the plan whose type covers that kind of
// difference, and that names that object.
import { isJsonObject, jsonEqual, type JsonValue } from "@keelson/api";
import type { ObjectRef } from "@keelson/history";
import type { Loss, Note, NoteType, UndoPlan } from "@keelson/undo";
import { applicationOf, type Aspect, type Observation } from "./observe.ts";

/** An object is `missing` or `surplus` in the cluster with the undo. */
export type Difference = {
  readonly key: string;
  readonly aspect: Aspect | "missing" | "surplus";
  readonly text: string;
};

export function differencesOf(undone: Observation, twin: Observation): readonly Difference[] {
  return [...new Set([...undone.keys(), ...twin.keys()])].flatMap((key): Difference[] => {
    const [here = {}, there = {}] = [undone.get(key), twin.get(key)];
    if ("values" in here !== "values" in there)
      return [{ key, aspect: "values" in here ? "surplus" : "missing", text: "" }];
    return (Object.keys({ ...here, ...there }) as Aspect[])
      .filter((aspect) => !jsonEqual(here[aspect], there[aspect]))
      .map((aspect) => ({ key, aspect, text: firstDifference(here[aspect], there[aspect]) }));
  });
}

function firstDifference(here: JsonValue | undefined, there: JsonValue | undefined): string {
  if (!isJsonObject(here) || !isJsonObject(there)) return ` is ${JSON.stringify(here)}, not ${JSON.stringify(there)}`;
  const name = Object.keys({ ...here, ...there }).find((one) => !jsonEqual(here[one], there[one])) ?? "";
  return `.${name}${firstDifference(here[name], there[name])}`;
}

export function keyOf({ resource, name }: ObjectRef): string {
  return `${resource}/${name}`;
}

type Excuse = readonly [key: string, ...aspects: Difference["aspect"][]];

const excuses: Partial<
  Record<NoteType, (note: Note, claimOfVolume: ReadonlyMap<string, string>) => readonly Excuse[]>
> = {
  adopted: ({ ref }) => [[applicationOf(ref.name), "pods", "ephemeral"]],
  "data-gone": ({ ref }) => [[keyOf(ref), ref.resource === "volumesnapshots" ? "missing" : "contents"]],
  "ephemeral-data": ({ ref }) => [[applicationOf(ref.name), "ephemeral"]],
  finished: ({ ref }) => [[keyOf(ref), "missing"]],
  hook: ({ ref }) => [[keyOf(ref), "missing"]],
  incomplete: ({ ref }) =>
    ref.resource === "persistentvolumeclaims"
      ? [
          [keyOf(ref), "missing", "contents"],
          [`persistentvolumes/${ref.name}`, "released"],
          [applicationOf(ref.name), "pods", "ephemeral"],
        ]
      : [],
  "left-behind": ({ ref }, claimOfVolume) =>
    ref.resource === "persistentvolumes"
      ? [[`persistentvolumes/${claimOfVolume.get(ref.name)}`, "released"]]
      : [
          [keyOf(ref), "surplus", "contents"],
          [`persistentvolumes/${ref.name}`, "released"],
        ],
  "no-owner": ({ ref }) => [[keyOf(ref), "owners", "managers"]],
  orphans: ({ ref }) => [[applicationOf(ref.name), "pods"]],
  restart: ({ ref }) => [[applicationOf(ref.name), "environment"]],
};

/** An undo may say "Done." despite these: nothing is missing that the user wanted back. */
export const excusesOfDoneUndo: ReadonlySet<string> = new Set([
  ...["finished", "left-behind"],
  ...["destroys data", "destroys object", "destroys unknown"],
]);

/** What the plans of an undo said. `claimOfVolume` has the names of both, as they were before the undo. */
export type Said = Pick<UndoPlan, "notes" | "destroys"> & { readonly claimOfVolume: ReadonlyMap<string, string> };

function excuseOfLoss({ ref, type }: Loss): Excuse {
  if (ref.resource === "pods" || ref.resource === "replicasets") return [applicationOf(ref.name), "pods", "ephemeral"];
  return type === "data" ? [keyOf(ref), "missing", "contents"] : [keyOf(ref), "missing"];
}

/** Returns the type of the plan's entry that names this difference. */
export function excuseFor({ key, aspect }: Difference, { notes, destroys, claimOfVolume }: Said): string | undefined {
  const covers = ([excused, ...aspects]: Excuse): boolean => excused === key && aspects.includes(aspect);
  const note = notes.find((one) => excuses[one.type]?.(one, claimOfVolume).some(covers));
  const loss = destroys.find((one) => covers(excuseOfLoss(one)));
  return note?.type ?? (loss && `destroys ${loss.type}`);
}
