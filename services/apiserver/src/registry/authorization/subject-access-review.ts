// SubjectAccessReview, and its variants for one namespace and for the client itself.
import {
  childAt,
  invalid,
  type JsonObject,
  type Kind,
  type KubeObject,
  objectAt,
  Problems,
  stringAt,
  stringsAt,
  validateAccessReview,
} from "@keelson/api";
import { type Attributes, bindToPath, type UserInfo, withField } from "@keelson/rest";
import type { Authorizer } from "../../auth/authorizer.ts";
import { type Answer, answerFailure, answerObject } from "../../request/answer.ts";
import type { RequestContext } from "../../request/request-context.ts";
import { reviewHandlers } from "../../rest/review.ts";

export type SubjectAccessReviewParts = { readonly authorizer: Authorizer };

export const subjectAccessReviewHandlers = reviewHandlers(reviewAnswer);

export const selfSubjectAccessReviewHandlers = subjectAccessReviewHandlers;

async function reviewAnswer(
  parts: SubjectAccessReviewParts,
  { info, user }: RequestContext,
  body: KubeObject,
  kind: Kind,
): Promise<Answer> {
  const bound = bindToPath(body, { kind, namespace: info.namespace, name: "" });
  if (!bound.ok) return answerFailure(bound.status);
  const problems = new Problems();
  validateAccessReview(bound.object, problems);
  if (problems.found.length > 0) return answerFailure(invalid(kind, "", problems.found));
  return accessAnswer(
    parts,
    bound.object,
    kind.kind === "SelfSubjectAccessReview" ? user : userOf(childAt(body, "spec")),
  );
}

async function accessAnswer(parts: SubjectAccessReviewParts, asked: KubeObject, user: UserInfo): Promise<Answer> {
  const decision = await parts.authorizer.ask(attributesOfSpec(childAt(asked, "spec"), user));
  const status = { allowed: decision.allowed, ...(decision.reason === "" ? {} : { reason: decision.reason }) };
  return answerObject(withField(asked, "status", status), 201);
}

function attributesOfSpec(spec: JsonObject | undefined, user: UserInfo): Attributes {
  const resource = childAt(spec, "resourceAttributes");
  const path = childAt(spec, "nonResourceAttributes");
  return {
    user,
    verb: stringAt(resource ?? path, "verb"),
    isResource: resource !== undefined,
    group: stringAt(resource, "group"),
    version: stringAt(resource, "version"),
    resource: stringAt(resource, "resource"),
    subresource: stringAt(resource, "subresource"),
    namespace: stringAt(resource, "namespace"),
    name: stringAt(resource, "name"),
    path: stringAt(path, "path"),
  };
}

function userOf(spec: JsonObject | undefined): UserInfo {
  const extra: Record<string, readonly string[]> = Object.create(null) as Record<string, readonly string[]>;
  const given = objectAt(spec, "extra");
  for (const key of Object.keys(given)) extra[key.toLowerCase()] = stringsAt(given, key);
  return { name: stringAt(spec, "user"), uid: stringAt(spec, "uid"), groups: stringsAt(spec, "groups"), extra };
}
