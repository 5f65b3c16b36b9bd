// Validation of the status of a FlowSchema or a PriorityLevelConfiguration.
import type { Problems } from "../../validation/problems.ts";

type WithConditions = {
  readonly status?: { readonly conditions?: readonly { readonly type?: string | undefined }[] | undefined } | undefined;
};

export function validateConditionTypes({ status }: WithConditions, _old: WithConditions, problems: Problems): void {
  const types = new Set<string>();
  problems.at("status.conditions").each(status?.conditions, ({ type = "" }, at) => {
    at.at("type").unique(type, types);
    at.at("type").requiredText(type);
  });
}
