// The rules of standard status conditions (`metav1.Condition`).
import type { Condition } from "../gen/meta-v1.ts";
import { labelKeyProblems } from "./names.ts";
import type { Problems } from "./problems.ts";

const reasonFormat = "[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?";
const reasonPattern = new RegExp(`^${reasonFormat}$`);
const reasonRule = `a condition reason must start with alphabetic character, optionally followed by a string of alphanumeric characters or '_,:', and must end with an alphanumeric character or '_' (e.g. 'my_name',  or 'MY_NAME',  or 'MyName',  or 'ReasonA,ReasonB',  or 'ReasonA:ReasonB', regex used for validation is '${reasonFormat}')`;
const [reasonBytesMax, messageBytesMax] = [1024, 32 * 1024];

export function validateStatusConditions(conditions: readonly Condition[] | undefined, problems: Problems): void {
  const types = new Set<string>();
  problems.each(conditions, ({ type, status, observedGeneration, lastTransitionTime, reason, message }, at) => {
    at.at("type").unique(type, types);
    at.at("type").invalidAll(type, labelKeyProblems(type));
    at.at("status").optionalOneOf(status, ["False", "True", "Unknown"]);
    if ((observedGeneration ?? 0) < 0)
      at.at("observedGeneration").invalid(observedGeneration, "must be greater than or equal to zero");
    if ((lastTransitionTime ?? "") === "") at.at("lastTransitionTime").required();
    if (reason === "") at.at("reason").required();
    else if (!reasonPattern.test(reason)) at.at("reason").invalid(reason, reasonRule);
    if (reason.length > reasonBytesMax) at.at("reason").tooLong(reasonBytesMax);
    if (message.length > messageBytesMax) at.at("message").tooLong(messageBytesMax);
  });
}
