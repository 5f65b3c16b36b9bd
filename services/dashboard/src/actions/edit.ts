// Edits an object as YAML. The user's changes are merged into the current version, so that a change of another field
// in the meantime is kept, and a change of the same field is a conflict.
import { formatYaml, isJsonObject, type JsonObject, objectAt, parseYaml, textAt } from "@keelson/api";
import { ApiError } from "@keelson/control";
import { revert, withField, withoutFields } from "@keelson/history";
import type { Target } from "../cluster/kinds.ts";
import { invalidInput } from "../cluster/unavailable.ts";
import type { User } from "../cluster/user.ts";
import { planAttemptsMax } from "../limits.ts";
import type { Operation } from "../operation.ts";
import {
  basisOfUpdate,
  kubectl,
  objectPath,
  type Plan,
  updateChange,
  updateSteps,
  versionOf,
  writeQuery,
  writtenPart,
} from "./action.ts";

export type Draft = { readonly original: string; readonly edited: string };

export const editableYaml: Operation<{ readonly target: Target }, string> = async ({ user, emit }, { target }) =>
  emit(formatYaml(writtenPart(await user.api.get(await objectPath(user, target)))));

export async function planEdit(user: User, target: Target, draft: Draft): Promise<Plan> {
  const path = await objectPath(user, target);
  const original = objectIn(draft.original, target);
  // To "revert" a change from the edited version to the original is to make the user's change.
  const edits = [{ before: objectIn(draft.edited, target), after: original }];
  for (let attempt = 1; ; attempt++) {
    const before = await user.api.get(path);
    const { object, conflicts } = revert(before, edits);
    const dryRun = await user.api.send("PUT", `${path}?${writeQuery}&dryRun=All`, object);
    // A controller may have written the status since the read.
    if (dryRun.code === 409 && attempt < planAttemptsMax) continue;
    if (dryRun.code >= 300) throw new ApiError(dryRun);
    const { uid } = versionOf(before);
    const steps = updateSteps(target, before, dryRun.body);
    return {
      command: kubectl("edit", target),
      steps,
      conflicts: [
        ...(uid === versionOf(original).uid
          ? []
          : ["it has been deleted and created again since you opened the editor"]),
        ...conflicts.map((field) => `${field} has changed since you opened the editor`),
      ],
      basis: [uid, basisOfUpdate(before, object)],
      change: async () => updateChange(target, before, dryRun.body),
      execute: async (run) => {
        if (steps.length > 0) await run.write(0, { method: "PUT", path: `${path}?${writeQuery}`, body: object });
        return [];
      },
    };
  }
}

/** The write is conditional on the version that was merged, whichever one a pasted text names. */
function objectIn(yaml: string, { resource }: Target): JsonObject {
  const parsed = parseYaml(yaml);
  if (!parsed.ok) throw invalidInput(`the YAML is not valid: ${parsed.message}`);
  if (!isJsonObject(parsed.value)) throw invalidInput("the YAML is not an object");
  const object = withoutFields(parsed.value, [["metadata", "resourceVersion"]]);
  return resource === "secrets" ? withoutStringData(object) : object;
}

/** As the API server stores it, so that a key in `stringData` meets the same key in `data`. It rejects other types. */
function withoutStringData(secret: JsonObject): JsonObject {
  const entries = Object.entries(objectAt(secret, "stringData"));
  if (entries.length === 0 || entries.some(([, value]) => typeof value !== "string")) return secret;
  return entries.reduce(
    (stored, [key, value]) => withField(stored, ["data", key], Buffer.from(textAt(value)).toString("base64")),
    withoutFields(secret, [["stringData"]]),
  );
}
