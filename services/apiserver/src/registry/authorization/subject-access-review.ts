// SubjectAccessReview, and its variants for one namespace and for the client itself.
import { badRequest, type Kind, type KubeObject } from "@keelson/api";
import { type Attributes, child, strings, textAt, type UserInfo, withField } from "@keelson/rest";
import type { Authorizer } from "../../auth/authorizer.ts";
import { type Answer, answerFailure, answerObject } from "../../request/answer.ts";
import type { RequestContext } from "../../request/request-context.ts";
import { reviewHandlers } from "../../rest/review.ts";

export type SubjectAccessReviewParts = { readonly authorizer: Authorizer };

export const subjectAccessReviewHandlers = reviewHandlers(subjectAnswer);

export const selfSubjectAccessReviewHandlers = reviewHandlers((parts: SubjectAccessReviewParts, { user }, asked) =>
  accessAnswer(parts, asked, user),
);

async function subjectAnswer(
  parts: SubjectAccessReviewParts,
  { info }: RequestContext,
  asked: KubeObject,
  kind: Kind,
): Promise<Answer> {
  const spec = child(asked, "spec");
  if (kind.namespaced && textAt(child(spec, "resourceAttributes"), "namespace") !== info.namespace)
    return answerFailure(badRequest(`spec.resourceAttributes.namespace must be ${JSON.stringify(info.namespace)}`));
  if (textAt(spec, "user") === "" && strings(spec, "groups").length === 0)
    return answerFailure(badRequest("at least one of user or group must be specified"));
  return accessAnswer(parts, asked, userOf(spec));
}

async function accessAnswer(parts: SubjectAccessReviewParts, asked: KubeObject, user: UserInfo): Promise<Answer> {
  const decision = await parts.authorizer.ask(attributesOfSpec(child(asked, "spec"), user));
  const status = { allowed: decision.allowed, ...(decision.reason === "" ? {} : { reason: decision.reason }) };
  return answerObject(withField(asked, "status", status), 201);
}

function attributesOfSpec(spec: ReturnType<typeof child>, user: UserInfo): Attributes {
  const resource = child(spec, "resourceAttributes");
  const path = child(spec, "nonResourceAttributes");
  return {
    user,
    verb: textAt(resource ?? path, "verb"),
    isResource: resource !== undefined,
    group: textAt(resource, "group"),
    version: textAt(resource, "version"),
    resource: textAt(resource, "resource"),
    subresource: textAt(resource, "subresource"),
    namespace: textAt(resource, "namespace"),
    name: textAt(resource, "name"),
    path: textAt(path, "path"),
  };
}

function userOf(spec: ReturnType<typeof child>): UserInfo {
  const extra: Record<string, readonly string[]> = Object.create(null) as Record<string, readonly string[]>;
  const given = child(spec, "extra") ?? {};
  for (const key of Object.keys(given)) extra[key.toLowerCase()] = strings(given, key);
  return { name: textAt(spec, "user"), uid: textAt(spec, "uid"), groups: strings(spec, "groups"), extra };
}
