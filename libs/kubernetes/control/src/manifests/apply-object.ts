// Applies objects of any kind with server-side apply, and finds their resources by discovery.
import { objectKey, type ResourceType } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { ApiClient, ApiOutcome } from "../client/contract.ts";
import type { ManifestObject } from "./documents.ts";
import { applyTimeoutMs } from "./limits.ts";

/** The same for all files and machines, so that an object can move between them and still lose the fields that it drops. */
export const fieldManager = "keelson-manifests";

type Discovery = { readonly resources?: readonly { name: string; kind: string; namespaced: boolean }[] | null };

/** Caches discovery, so it lasts for one pass. */
export class ObjectApplier {
  readonly #client: ApiClient;
  readonly #discovered = new Map<string, ApiOutcome<unknown>>();

  constructor(client: ApiClient) {
    this.#client = client;
  }

  /** Returns why it failed, if it did. */
  async apply(object: ManifestObject, why: string): Promise<string | undefined> {
    try {
      const type = await this.#typeOf(object);
      if (typeof type === "string") return type;
      const namespace = type.namespaced ? object.metadata.namespace || "default" : undefined;
      // An exported object carries these. They would make the write fail in any other cluster, and after any change.
      const assigned = {
        uid: undefined,
        resourceVersion: undefined,
        managedFields: undefined,
        creationTimestamp: undefined,
      };
      const body = { ...object, metadata: { ...object.metadata, ...assigned, namespace } };
      const options = { type: "apply", fieldManager, force: true, cause: { why }, timeoutMs: applyTimeoutMs } as const;
      const outcome = await this.#client.patch(type, objectKey(namespace, object.metadata.name), body, options);
      return outcome.ok ? undefined : outcome.status.message;
    } catch (error) {
      if (error instanceof AppError) return error.message;
      throw error;
    }
  }

  async #typeOf({ apiVersion, kind }: ManifestObject): Promise<ResourceType | string> {
    const [version = "", group = ""] = apiVersion.split("/").reverse();
    const found =
      this.#discovered.get(apiVersion) ?? (await this.#client.read(`/${group === "" ? "api" : "apis"}/${apiVersion}`));
    this.#discovered.set(apiVersion, found);
    if (!found.ok && found.status.code !== 404) return found.status.message;
    const listed = (found.ok ? (found.object as Discovery).resources : undefined) ?? [];
    const resource = listed.find((one) => one.kind === kind && !one.name.includes("/"));
    if (resource === undefined) return `${apiVersion} has no kind ${kind}; is its CustomResourceDefinition installed?`;
    return { group, version, kind, resource: resource.name, namespaced: resource.namespaced };
  }
}
