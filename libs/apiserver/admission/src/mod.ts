// Admission control as pure functions: from a request and cluster state to a mutated object or a denial.

// Webhooks: matching, AdmissionReview requests and responses
export type { Target } from "./webhooks/rule.ts";
export { matchedKind, ruleMatches } from "./webhooks/rule.ts";
export type { Selectable } from "./webhooks/selection.ts";
export { isSelected } from "./webhooks/selection.ts";
export type { ReviewSubject } from "./webhooks/review.ts";
export { admissionReview, reviewVersionOf } from "./webhooks/review.ts";
export type { Verdict } from "./webhooks/response.ts";
export { readVerdict } from "./webhooks/response.ts";
export { Reinvocation } from "./webhooks/reinvocation.ts";

// Admission policies (CEL)
export type { Conditions } from "./policies/conditions.ts";
export { compileConditions } from "./policies/conditions.ts";
export { deviceSelectorProblem } from "./policies/device-selectors.ts";
export { expressionProblems } from "./policies/expression-problems.ts";
export { kindInResources } from "./policies/match-resources.ts";
export { CompiledMutation } from "./policies/mutating.ts";
export { subjectValues } from "./policies/subject-values.ts";
export { typeWarnings } from "./policies/type-warnings.ts";
export type { PolicyFinding, PolicyOutcome } from "./policies/validating.ts";
export { CompiledPolicy } from "./policies/validating.ts";

// LimitRange and ResourceQuota
export type { Amounts } from "./resources/amounts.ts";
export { addAmounts, amountsOf, podAmounts, subtractAmounts, textsOf } from "./resources/amounts.ts";
export { claimRangeProblems, podRangeProblems, withDefaultResources } from "./resources/limit-range.ts";
export { charge, missingAmounts } from "./resources/quota-charge.ts";
export { quotaTotal } from "./resources/quota-total.ts";
export { isInScopes } from "./resources/quota-scopes.ts";
export { isResourceClaim, usageOf } from "./resources/quota-usage.ts";

// Pod Security Standards
export type { SecurityPolicies, SecurityPolicy } from "./pod-security/policy.ts";
export {
  describeViolations,
  formatSecurityPolicy,
  securityPoliciesOf,
  securityViolations,
} from "./pod-security/policy.ts";
export type { SecuredPod } from "./pod-security/subject.ts";
export { applyPodPresets, presetAnnotationPrefix } from "./pod-presets.ts";
export { podsOfExtendedClaims, usageBeyondPod } from "./resources/quota-extended-claims.ts";
