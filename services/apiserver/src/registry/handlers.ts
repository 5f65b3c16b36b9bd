// The built-in kinds whose verbs or subresources have handlers of their own, by resource.
import { type Kind, resourceId } from "@keelson/api";
import { metricsHandlers } from "../metrics-api/metrics-api.ts";
import type { KindHandlers } from "../rest/kind-hooks.ts";
import { selfSubjectReviewHandlers } from "./authentication/self-subject-review.ts";
import { tokenReviewHandlers } from "./authentication/token-review.ts";
import { selfSubjectRulesReviewHandlers } from "./authorization/self-subject-rules-review.ts";
import { selfSubjectAccessReviewHandlers, subjectAccessReviewHandlers } from "./authorization/subject-access-review.ts";
import { bindingHandlers } from "./core/binding.ts";
import { nodeHandlers } from "./core/node.ts";
import { podHandlers } from "./core/pod.ts";
import { serviceAccountHandlers } from "./core/service-account.ts";
import { serviceHandlers } from "./core/service.ts";

const table = {
  bindings: bindingHandlers,
  "localsubjectaccessreviews.authorization.k8s.io": subjectAccessReviewHandlers,
  nodes: nodeHandlers,
  "nodes.metrics.k8s.io": metricsHandlers,
  pods: podHandlers,
  "pods.metrics.k8s.io": metricsHandlers,
  "selfsubjectaccessreviews.authorization.k8s.io": selfSubjectAccessReviewHandlers,
  "selfsubjectreviews.authentication.k8s.io": selfSubjectReviewHandlers,
  "selfsubjectrulesreviews.authorization.k8s.io": selfSubjectRulesReviewHandlers,
  serviceaccounts: serviceAccountHandlers,
  services: serviceHandlers,
  "subjectaccessreviews.authorization.k8s.io": subjectAccessReviewHandlers,
  "tokenreviews.authentication.k8s.io": tokenReviewHandlers,
};

/** Everything that the handlers in the table need. */
export type HandlersParts = (typeof table)[keyof typeof table] extends KindHandlers<infer Parts> ? Parts : never;

const byResource = new Map<string, KindHandlers<HandlersParts>>(Object.entries(table));

export function handlersOf(kind: Kind): KindHandlers<HandlersParts> | undefined {
  return kind.custom === undefined ? byResource.get(resourceId(kind)) : undefined;
}
