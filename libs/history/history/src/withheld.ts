// What an answer says when the rule of past-rule.ts withholds a part of it. A list of changes or an explanation is still
// of use, and carries a warning. A state, a diff or an undo would be wrong, and is refused.
import { AppError } from "@keelson/base";

const reason = "you could not read them at the time";
const remedy = "the ClusterRole system:past-reader lifts this limit";

export const withheldWarning = `this answer may be incomplete: earlier versions are withheld, because ${reason}`;

/** The permission, as a message names it. */
export const oldSecretsPermission = "the verb reveal on oldsecrets.history.keelson.io";

/** `what` needs those versions, such as "the state of revision 12". */
export function withheldText(what: string): string {
  return `${what} needs versions that are withheld, because ${reason}; ${remedy}`;
}

export function withheldError(what: string): AppError {
  return new AppError("history.forbidden", withheldText(what));
}
