// Rejects policies and webhook configurations whose CEL expressions do not compile, so that the mistake is not
// discovered by a request that should have been denied.
import { expressionProblems } from "@keelson/admission";
import { invalid } from "@keelson/api";
import type { AdmissionPlugin } from "./admission.ts";
import { isExempt } from "./exempt.ts";

export const expressionCheck: AdmissionPlugin = {
  name: "ExpressionCheck",
  validate: ({ kind, name, operation, object, old }) => {
    if (operation === "DELETE" || !isExempt(kind)) return undefined;
    const problems = expressionProblems(object, old);
    return problems.length === 0 ? undefined : invalid(kind, name, problems);
  },
};
