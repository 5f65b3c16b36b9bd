// What every action has: a preview that changes nothing, and its execution.
import { randomUUID } from "node:crypto";
import type { JsonObject } from "@keelson/api";
import { shellWord } from "@keelson/base";
import { builtinRef, type PatchLine, patchLines, withoutBookkeeping } from "@keelson/history";
import { hideSensitive } from "@keelson/history/redaction";
import { type Change, mergePatchBetween } from "@keelson/plan/child-process";
import type { Headers } from "../cluster/api.ts";
import { pathOf, type Target } from "../cluster/kinds.ts";
import type { User } from "../cluster/user.ts";

export type Step = {
  readonly verb: "create" | "update" | "delete" | "evict";
  readonly target: Target;
  readonly patch: readonly PatchLine[];
  readonly why?: string | undefined;
};

export type Preview = {
  /** The command line that does the same. */
  readonly command: string;
  readonly steps: readonly Step[];
  readonly notes: readonly string[];
  /** With conflicts, the action must be forced. */
  readonly conflicts: readonly string[];
  /** The action runs only if the user accepts each of these by its `id`. */
  readonly destroys?: readonly { readonly id: string; readonly text: string }[];
};

export type Action = {
  readonly preview: () => Promise<Preview>;
  /** What to simulate, to show its consequences. */
  readonly change: () => Promise<Change>;
  /** Resolves with remarks on what turned out differently. */
  readonly perform: (run: Run) => Promise<readonly string[]>;
};

/** One execution. Its writes count as one command in the history, so that one undo takes all of them back. */
export class Run {
  readonly command: string;
  readonly reason: string;
  readonly #session = randomUUID();

  constructor(name: string, reason: string) {
    this.command = `dashboard ${name}`;
    this.reason = reason;
  }

  headers(reason = this.reason): Headers {
    const why = encodeURIComponent(reason.toWellFormed());
    return {
      "keelson-command": this.command,
      "keelson-session": this.#session,
      ...(why !== "" && { "keelson-why": why }),
    };
  }
}

export const writeQuery = "fieldManager=keelson-dashboard&fieldValidation=Strict";

export async function objectPath(user: User, { resource, namespace, name }: Target): Promise<string> {
  if (name === "") throw new Error("an action needs the name of an object");
  return pathOf(await user.kind(resource), namespace, name);
}

export function updateStep(target: Target, before: JsonObject, after: JsonObject): Step {
  const versions = {
    before: withoutBookkeeping(before, { hasStatus: false }),
    after: withoutBookkeeping(after, { hasStatus: false }),
  };
  return {
    verb: "update",
    target,
    patch: patchLines(hideSensitive(builtinRef(target.resource, "", ""), versions)),
  };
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
