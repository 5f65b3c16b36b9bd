// The ConfigMap in which a folder's applied files are recorded. It is in the cluster and not beside the files, so that a
// cluster that is restored from a backup gets the files that changed since.
import { isJsonObject, objectKey, parseJson, resources } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { ApiClient } from "../client/contract.ts";
import { fieldManager } from "./apply-object.ts";

/** By the file's name. `objects` are as `describe` returns them. */
export type AppliedFiles = ReadonlyMap<string, { readonly version: string; readonly objects: readonly string[] }>;

const namespace = "kube-system";

/** Throws AppError if the API server does not answer. Entries that are malformed count as not applied. */
export async function readApplied(client: ApiClient, name: string): Promise<AppliedFiles> {
  const got = await client.get(resources.configmaps, objectKey(namespace, name));
  if (!got.ok && got.status.code !== 404) throw failed(name, got.status.message);
  const parsed = parseJson((got.ok ? got.object.data?.["applied"] : undefined) ?? "{}");
  return new Map(
    Object.entries(parsed.ok && isJsonObject(parsed.value) ? parsed.value : {}).flatMap(([file, entry]) => {
      const { version, objects } = isJsonObject(entry) ? entry : { version: undefined, objects: undefined };
      return typeof version === "string" && Array.isArray(objects)
        ? [[file, { version, objects: objects.map(String) }] as const]
        : [];
    }),
  );
}

export async function writeApplied(
  client: ApiClient,
  name: string,
  state: { applied: AppliedFiles; problems: readonly string[] },
): Promise<void> {
  const data = {
    applied: JSON.stringify(Object.fromEntries(state.applied), undefined, 1),
    problems: state.problems.join("\n"),
  };
  const body = { apiVersion: "v1", kind: "ConfigMap", metadata: { namespace, name }, data };
  const options = { type: "apply", fieldManager, force: true, cause: { why: "record the applied manifests" } } as const;
  const written = await client.patch(resources.configmaps, objectKey(namespace, name), body, options);
  if (!written.ok) throw failed(name, written.status.message);
}

function failed(name: string, message: string): AppError {
  return new AppError("manifests.record", `ConfigMap ${namespace}/${name}: ${message}`, { retryable: true });
}
