// Edits an object as YAML. The user's changes are merged into the current version, so that a change of another field
// in the meantime is kept, and a change of the same field is a conflict.
import { formatYaml, isJsonObject, type JsonObject, parseYaml } from "@keelson/api";
import { ApiError } from "@keelson/control";
import { revert, withoutBookkeeping } from "@keelson/history";
import type { Headers } from "../cluster/api.ts";
import type { Target } from "../cluster/kinds.ts";
import type { User } from "../cluster/user.ts";
import type { Operation } from "../operation.ts";
import { type Action, kubectl, objectPath, updateChange, updateStep, writeQuery } from "./action.ts";

export type Edit = { readonly original: string; readonly edited: string; readonly isForced: boolean };

/** Of a write that races with a controller's status update. */
const attemptsMax = 5;

export const editableYaml: Operation<{ readonly target: Target }, string> = async ({ user, emit }, { target }) =>
  emit(formatYaml(withoutBookkeeping(await user.api.get(await objectPath(user, target)), { hasStatus: false })));

export function edit(user: User, target: Target, { original, edited, isForced }: Edit): Action {
  const write = async (query: string, headers: Headers, mayConflict: boolean) => {
    const path = await objectPath(user, target);
    // To "revert" a change from the edited version to the original is to make the user's change.
    const edits = [{ before: objectIn(edited), after: objectIn(original) }];
    for (let attempt = 1; ; attempt++) {
      const before = await user.api.get(path);
      const { object, conflicts: paths } = revert(before, edits);
      const conflicts = paths.map((field) => `${field} has changed since you opened the editor`);
      if (conflicts.length > 0 && !mayConflict) throw new Error(`${conflicts.join("; ")}; nothing was changed`);
      const response = await user.api.send("PUT", `${path}?${query}`, object, headers);
      if (response.code < 300) return { before, after: response.body, conflicts };
      if (response.code !== 409 || attempt === attemptsMax) throw new ApiError(response);
    }
  };
  return {
    preview: async () => {
      const { before, after, conflicts } = await write(`${writeQuery}&dryRun=All`, {}, true);
      return { command: kubectl("edit", target), steps: [updateStep(target, before, after)], notes: [], conflicts };
    },
    change: async () => {
      const { before, after } = await write(`${writeQuery}&dryRun=All`, {}, true);
      return updateChange(target, before, after);
    },
    perform: async (run) => {
      await write(writeQuery, run.headers(), isForced);
      return [];
    },
  };
}

function objectIn(yaml: string): JsonObject {
  const parsed = parseYaml(yaml);
  if (!parsed.ok) throw new Error(`the YAML is not valid: ${parsed.message}`);
  if (!isJsonObject(parsed.value)) throw new Error("the YAML is not an object");
  return parsed.value;
}
