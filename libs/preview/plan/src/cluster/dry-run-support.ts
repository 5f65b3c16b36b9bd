// Decides whether a resource can be trusted with a dry run. An aggregated API server may ignore the parameter, and would
// then really write. Where there is no dry run, the schema of a CRD gives the defaults that it would have set.
import { childAt, formatApiVersion, objectAt, objectsAt, resourceId, resources, type ResourceType } from "@keelson/api";
import { type ApiResponse, objectPath } from "@keelson/control";
import type { Schema } from "@keelson/crd";
import { metadataOnly, type Send } from "./requests.ts";
import { readPath } from "./retries.ts";
import { isBuiltIn } from "./snapshot.ts";

/** The result asks the cluster once for each resource. */
export function dryRunSupport(send: Send): (type: ResourceType) => Promise<boolean> {
  const known = new Map<string, Promise<boolean>>();
  return async (type) => {
    if (isBuiltIn(type)) return true;
    const answer = known.get(resourceId(type)) ?? ask(send, type);
    known.set(resourceId(type), answer);
    return answer;
  };
}

/** A caller who may not read definitions gets kubectl's former check: whether the OpenAPI document has the parameter. */
async function ask(send: Send, type: ResourceType): Promise<boolean> {
  const target = objectPath(resources.customresourcedefinitions, resourceId(type));
  const { code } = await readPath(send, target, metadataOnly);
  if (code !== 403) return code === 200;
  const { body } = await readPath(send, `/openapi/v3/apis/${formatApiVersion(type)}`);
  const [, operations] =
    Object.entries(objectAt(body, "paths")).find(([path]) => path.endsWith(`/${type.resource}/{name}`)) ?? [];
  return ["patch", "delete"].every((method) =>
    objectsAt(operations, method, "parameters").some(({ name }) => name === "dryRun"),
  );
}

/** The result returns the schema of a custom resource, if the caller may read its CRD. It asks once for each resource. */
export function schemaReader(send: Send): (type: ResourceType) => Promise<Schema | undefined> {
  const known = new Map<string, Promise<ApiResponse>>();
  return async (type) => {
    if (isBuiltIn(type)) return undefined;
    const id = resourceId(type);
    const answer = known.get(id) ?? readPath(send, objectPath(resources.customresourcedefinitions, id));
    known.set(id, answer);
    const version = objectsAt((await answer).body, "spec", "versions").find(({ name }) => name === type.version);
    return childAt(version, "schema", "openAPIV3Schema");
  };
}
