// NamespaceLifecycle: rejects creation in a missing or terminating namespace, and deletion of system namespaces.
import { type FailureStatus, forbidden, type KubeObject, notFound, stringAt } from "@keelson/api";
import type { Lookup } from "../storage/lookup.ts";
import { type AdmissionPlugin, type AdmissionRequest, isCore } from "./admission.ts";

const immortalNamespaces: ReadonlySet<string> = new Set(["default", "kube-system", "kube-public"]);

export function namespaceLifecycle(lookup: Lookup): AdmissionPlugin {
  return {
    name: "NamespaceLifecycle",
    mutate: async (request) => {
      const refused = await check(request, lookup);
      return refused === undefined ? { ok: true, value: request.object } : { ok: false, status: refused };
    },
    validate: (request) => {
      if (request.operation !== "DELETE" || !isCore(request, "namespaces") || !immortalNamespaces.has(request.name))
        return undefined;
      return forbidden(request.kind, request.name, "this namespace may not be deleted");
    },
  };
}

async function check(request: AdmissionRequest, lookup: Lookup): Promise<FailureStatus | undefined> {
  if (request.operation !== "CREATE" || request.namespace === "" || !request.kind.namespaced) return undefined;
  const key = `/registry/namespaces/${request.namespace}`;
  if (request.transaction === undefined) return refusalIn(await lookup.get(key), request);
  // Without the guard, a slow create could arrive after the namespace was emptied, and its object would stay for ever.
  return request.transaction.guard(key, (namespace) => refusalIn(namespace, request));
}

function refusalIn(namespace: KubeObject | undefined, request: AdmissionRequest): FailureStatus | undefined {
  if (namespace === undefined) return notFound({ group: "", resource: "namespaces" }, request.namespace);
  // An access review creates nothing, so it is allowed in a terminating namespace.
  if (request.kind.kind === "LocalSubjectAccessReview" || stringAt(namespace, "status", "phase") !== "Terminating")
    return undefined;
  const status = forbidden(
    request.kind,
    request.name,
    `unable to create new content in namespace ${request.namespace} because it is being terminated`,
  );
  const cause = {
    reason: "NamespaceTerminating",
    message: `namespace ${request.namespace} is being terminated`,
    field: "metadata.namespace",
  };
  return { ...status, details: { ...status.details, causes: [cause] } };
}
