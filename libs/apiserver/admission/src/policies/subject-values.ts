// The CEL variables of admission: object, oldObject, request, namespaceObject, params and authorizer. Each is computed
// lazily, once per request.
import { CelAuthorizer, CelResourceCheck, type AuthorizerSource, type CelType, celValueOf } from "@keelson/cel";
import type { KubeObject } from "@keelson/api";
import type { ReviewSubject } from "../webhooks/review.ts";

const text: CelType = { kind: "string" };
const texts: CelType = { kind: "list", of: text };
const dyn: CelType = { kind: "dyn" };

function named(name: string, ...fields: readonly string[]): CelType {
  return { kind: "object", name, fields: Object.fromEntries(fields.map((field) => [field, text])) };
}

const kind = named("kubernetes.GroupVersionKind", "group", "version", "kind");
const resource = named("kubernetes.GroupVersionResource", "group", "version", "resource");

const request: CelType = {
  kind: "object",
  name: "kubernetes.AdmissionRequest",
  fields: {
    // Kubernetes has no such field, and it has no value here. Only stored expressions may name it.
    uid: { ...text, isUntyped: true },
    kind,
    resource,
    subResource: text,
    requestKind: kind,
    requestResource: resource,
    requestSubResource: text,
    name: text,
    namespace: text,
    operation: text,
    userInfo: {
      kind: "object",
      name: "kubernetes.UserInfo",
      fields: { username: text, uid: text, groups: texts, extra: { kind: "map", of: texts } },
    },
    dryRun: { kind: "bool" },
    options: dyn,
  },
};

const time: CelType = { kind: "timestamp" };
const textMap: CelType = { kind: "map", of: text };

function object(name: string, fields: Readonly<Record<string, CelType>>): CelType {
  return { kind: "object", name: `kubernetes.${name}`, fields };
}

/** The fields of `namespaceObject` that a new expression may use. */
export const namespaceType: CelType = object("Namespace", {
  metadata: object("NamespaceMetadata", {
    name: text,
    generateName: text,
    namespace: text,
    labels: textMap,
    annotations: textMap,
    UID: text,
    creationTimestamp: time,
    deletionGracePeriodSeconds: { kind: "int" },
    deletionTimestamp: time,
    generation: { kind: "int" },
    resourceVersion: text,
    finalizers: texts,
  }),
  spec: object("NamespaceSpec", { finalizers: texts }),
  status: object("NamespaceStatus", {
    phase: text,
    conditions: {
      kind: "list",
      of: object("NamespaceCondition", {
        status: text,
        type: text,
        lastTransitionTime: time,
        message: text,
        reason: text,
      }),
    },
  }),
});

/** Variables of match conditions of webhooks. */
export const conditionVariables: Readonly<Record<string, CelType>> = {
  object: dyn,
  oldObject: dyn,
  request,
  namespaceObject: dyn,
  authorizer: { kind: "authorizer" },
};

/** Variables of policies; `params` only where the policy has a paramKind. */
export function policyVariables(hasParams: boolean): Readonly<Record<string, CelType>> {
  return { ...conditionVariables, ...(hasParams ? { params: dyn } : {}) };
}

export type PolicySubject = {
  readonly about: Omit<ReviewSubject, "uid">;
  readonly namespace: KubeObject | undefined;
  readonly authorize: AuthorizerSource;
};

/** The values of a request for `CelProgram.run`. */
export function subjectValues({ about, namespace, authorize }: PolicySubject): Readonly<Record<string, () => unknown>> {
  return {
    object: once(() => celValueOf(about.object)),
    oldObject: once(() => celValueOf(about.old)),
    request: once(() => celValueOf(requestOf(about))),
    namespaceObject: once(() => celValueOf(namespace)),
    authorizer: once(() => authorizerOf(about, authorize)),
  };
}

export function once<T>(make: () => T): () => T {
  const made: T[] = [];
  return () => {
    if (made.length === 0) made.push(make());
    return made[0] as T;
  };
}

function requestOf(about: PolicySubject["about"]): object {
  const { user, subresource, name, namespace, operation, dryRun, options } = about;
  return {
    kind: about.kind,
    resource: about.resource,
    subResource: subresource,
    requestKind: about.requestKind,
    requestResource: about.requestResource,
    requestSubResource: subresource,
    name,
    namespace,
    operation,
    userInfo: { username: user.name, uid: user.uid, groups: user.groups, extra: user.extra },
    dryRun,
    options: options ?? null,
  };
}

function authorizerOf(about: PolicySubject["about"], authorize: AuthorizerSource): CelAuthorizer {
  const { group, resource: asked } = about.requestResource;
  const { subresource, namespace, name } = about;
  const question = {
    serviceAccount: undefined,
    verb: "",
    path: undefined,
    group,
    resource: asked,
    subresource,
    namespace,
    name,
  };
  return new CelAuthorizer(authorize, undefined, new CelResourceCheck(authorize, question));
}
