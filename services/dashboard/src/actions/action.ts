// What every action is: a plan, made from the cluster as it is now. Its preview is what the user confirms, and its
// execution makes those writes and no others.
import { type JsonObject, type JsonValue, textAt } from "@keelson/api";
import { shellWord } from "@keelson/base";
import { builtinRef, fieldChanges, type PatchLine, patchLines, withoutBookkeeping } from "@keelson/history";
import { hideSensitive } from "@keelson/history/redaction";
import { type Change, mergePatchBetween } from "@keelson/plan/child-process";
import { pathOf, type Target } from "../cluster/kinds.ts";
import { invalidInput } from "../cluster/unavailable.ts";
import type { User } from "../cluster/user.ts";
import type { Run } from "./run.ts";

export type Step = {
  readonly verb: "create" | "update" | "delete" | "evict";
  readonly target: Target;
  readonly patch: readonly PatchLine[];
  readonly why?: string | undefined;
};

export type Plan = {
  /** The command line that does the same. */
  readonly command: string;
  /** The writes, in their order. */
  readonly steps: readonly Step[];
  /** What controllers delete as a result. */
  readonly dependents?: readonly Target[];
  readonly notes?: readonly string[];
  /** What is overwritten or lost, and the data that is destroyed. The user must accept each list that is not empty. */
  readonly conflicts?: readonly string[];
  readonly destroys?: readonly string[];
  /**
   * What the user's consent depends on, besides the command, the steps' objects and those two lists. If it differs, the
   * user is asked again. It may hold the values of Secrets, and never leaves the server.
   */
  readonly basis: JsonValue;
  /** What to simulate, to show the consequences. */
  readonly change: () => Promise<Change>;
  /**
   * Each write has preconditions. It throws ClusterChanged if one fails, and resolves with remarks on what turned out
   * differently, once the displayed command would have ended.
   */
  readonly execute: (run: Run) => Promise<readonly string[]>;
};

/** The cluster is no longer as the plan found it. */
export class ClusterChanged extends Error {}

export const writeQuery = "fieldManager=keelson-dashboard&fieldValidation=Strict";

export async function objectPath(user: User, { resource, namespace, name }: Target): Promise<string> {
  if (name === "") throw invalidInput("an action needs the name of an object");
  return pathOf(await user.kind(resource), namespace, name);
}

/** The preconditions that only this version of the object meets. */
export function versionOf(object: JsonObject): Readonly<Record<"uid" | "resourceVersion", string>> {
  return { uid: textAt(object, "metadata", "uid"), resourceVersion: textAt(object, "metadata", "resourceVersion") };
}

/** The part of an object that people write. */
export function writtenPart(object: JsonObject): JsonObject {
  return withoutBookkeeping(object, { hasStatus: false });
}

/** The fields that an update changes, each with both values. */
export function basisOfUpdate(before: JsonObject, after: JsonObject): JsonValue {
  return fieldChanges(writtenPart(before), writtenPart(after)).map((one) => [
    one.path,
    one.before ?? null,
    one.after ?? null,
  ]);
}

/** No step if nothing changes. */
export function updateSteps(target: Target, before: JsonObject, after: JsonObject): readonly Step[] {
  const versions = { before: writtenPart(before), after: writtenPart(after) };
  if (fieldChanges(versions.before, versions.after).length === 0) return [];
  return [{ verb: "update", target, patch: patchLines(hideSensitive(builtinRef(target.resource, "", ""), versions)) }];
}

/** `after` is the result of a dry run. */
export function updateChange(target: Target, before: JsonObject, after: JsonObject): Change {
  return { kind: "admitted", writes: [{ target, patch: mergePatchBetween(before, after) }] };
}

/** `kubectl WORDS KIND/NAME FLAGS`, quoted for a shell. */
export function kubectl(words: string, { resource, namespace, name }: Target, ...flags: readonly string[]): string {
  const object = resource === "nodes" && /cordon|drain/.test(words) ? name : `${resource}/${name}`;
  return ["kubectl", words, ...[object, ...(namespace === "" ? [] : ["-n", namespace]), ...flags].map(shellWord)].join(
    " ",
  );
}
