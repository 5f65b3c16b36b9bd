// SubjectAccessReview, and its variants for one namespace and for the client itself.
import { invalid, type Kind, type KubeObject, Problems, validateAccessReview } from "@keelson/api";
import { type Attributes, bindToPath, child, strings, textAt, type UserInfo, withField } from "@keelson/rest";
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
    kind.kind === "SelfSubjectAccessReview" ? user : userOf(child(body, "spec")),
  );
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
