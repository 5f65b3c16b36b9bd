// SelfSubjectRulesReview: what the client may do in a namespace.
import { badRequest, type KubeObject, stringAt } from "@keelson/api";
import { type PolicyRule, withField } from "@keelson/rest";
import type { Authorizer } from "../../auth/authorizer.ts";
import { type Answer, answerFailure, answerObject } from "../../request/answer.ts";
import type { RequestContext } from "../../request/request-context.ts";
import { reviewHandlers } from "../../rest/review.ts";

export type SelfSubjectRulesReviewParts = { readonly authorizer: Authorizer };

export const selfSubjectRulesReviewHandlers = reviewHandlers(rulesAnswer);

function rulesAnswer(parts: SelfSubjectRulesReviewParts, context: RequestContext, asked: KubeObject): Answer {
  const namespace = stringAt(asked, "spec", "namespace");
  if (namespace === "") return answerFailure(badRequest("no namespace on request"));
  const master = context.user.groups.includes("system:masters");
  const everything: PolicyRule[] = [
    { verbs: ["*"], apiGroups: ["*"], resources: ["*"] },
    { verbs: ["*"], nonResourceURLs: ["*"] },
  ];
  const rules = [...(master ? everything : []), ...parts.authorizer.rules(context.user, namespace)];
  const status = {
    resourceRules: rules
      .filter((rule) => (rule.resources ?? []).length > 0)
      .map((rule) => ({
        verbs: rule.verbs,
        apiGroups: rule.apiGroups ?? [],
        resources: rule.resources ?? [],
        ...((rule.resourceNames ?? []).length === 0 ? {} : { resourceNames: rule.resourceNames }),
      })),
    nonResourceRules: rules
      .filter((rule) => (rule.nonResourceURLs ?? []).length > 0)
      .map((rule) => ({ verbs: rule.verbs, nonResourceURLs: rule.nonResourceURLs })),
    incomplete: false,
  };
  return answerObject(withField(asked, "status", status), 201);
}
