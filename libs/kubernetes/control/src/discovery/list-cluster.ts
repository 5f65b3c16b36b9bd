// Reads every object of any cluster, page by page, with the rights that the caller has.
import type { ObjectLike, ResourceType } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { Clock } from "@keelson/ports";
import { type ApiClientOptions, createApiClient } from "../client/api-client.ts";
import type { ApiClient, ApiFailure, ApiOutcome, ListOptions } from "../client/contract.ts";
import { discoverResources, type ServedResource, type UnavailableGroup } from "./discover.ts";
import { inParallel } from "./in-parallel.ts";
import { answerTimeoutMs, retryAfterMaxSeconds, throttledListsMax } from "./limits.ts";

export type ResourceListOptions = Omit<ListOptions<ObjectLike>, "onPage"> & {
  readonly clock: Clock;
  /** A list that is tried again delivers its first pages again. */
  readonly onPage: NonNullable<ListOptions<ObjectLike>["onPage"]>;
};

export type ListClusterOptions = Pick<ResourceListOptions, "clock" | "withoutOwners"> & {
  /** Restricts the namespaced resources to one namespace. */
  readonly namespace?: string | undefined;
  /** Where a resource may not be listed in all namespaces, it is listed in this one. */
  readonly fallbackNamespace?: string | undefined;
  /** Returns the resource to list, possibly in another of its versions, or undefined to skip it. */
  readonly select?: ((resource: ServedResource) => ServedResource | undefined) | undefined;
  /** The objects have `apiVersion` and `kind`. An object may be delivered twice; the later one counts. */
  readonly onPage: (resource: ServedResource, objects: readonly ObjectLike[]) => Promise<void> | void;
};

export type Unlisted = { readonly resource: ServedResource; readonly status: ApiFailure };

export type ClusterListing = {
  /** `namespace` is set if only that one was listed. */
  readonly listed: readonly { readonly resource: ServedResource; readonly namespace: string | undefined }[];
  /** Some of their pages may have been delivered. */
  readonly unlisted: readonly Unlisted[];
  readonly unavailable: readonly UnavailableGroup[];
};

/** A client for a cluster that may be distant or busy: it waits for slow pages, and for as long as a 429 asks. */
export function createPatientClient(options: ApiClientOptions): ApiClient {
  return createApiClient({ answerTimeoutMs, retryAfterMaxSeconds, ...options });
}

/** Each resource is consistent in itself, but they are read one after another. Throws like `discoverResources`. */
export async function listCluster(client: ApiClient, options: ListClusterOptions): Promise<ClusterListing> {
  const { clock, withoutOwners, fallbackNamespace, select = (resource) => resource } = options;
  const { resources, unavailable } = await discoverResources(client);
  const selected = resources.flatMap((resource) => select(resource) ?? []);
  const results = await inParallel(selected, async (resource) => {
    const listIn = async (namespace: string | undefined) => {
      const onPage: ResourceListOptions["onPage"] = ({ items }) => options.onPage(resource, items);
      const outcome = await listResource(client, resource, { clock, withoutOwners, namespace, onPage });
      return outcome.ok ? { resource, namespace } : { resource, status: outcome.status };
    };
    const first = await listIn(resource.namespaced ? options.namespace : undefined);
    const canNarrow = resource.namespaced && options.namespace === undefined && fallbackNamespace !== undefined;
    return first.status?.code === 403 && canNarrow ? listIn(fallbackNamespace) : first;
  });
  return {
    listed: results.flatMap(({ resource, namespace, status }) => (status === undefined ? { resource, namespace } : [])),
    unlisted: results.flatMap(({ resource, status }) => (status === undefined ? [] : { resource, status })),
    unavailable,
  };
}

/** Resolves with the list's revision. A server that cannot be reached is the status 503. */
export async function listResource(
  client: ApiClient,
  type: ResourceType,
  options: ResourceListOptions,
): Promise<ApiOutcome<number>> {
  for (let attempt = 1; ; attempt++) {
    try {
      const outcome = await client.list(type, options);
      if (outcome.ok) return { ok: true, object: outcome.object.revision };
      if (outcome.status.code !== 429 || attempt === throttledListsMax) return outcome;
      const waitMs = Math.min(outcome.status.retryAfterSeconds ?? attempt, retryAfterMaxSeconds) * 1000;
      await new Promise<void>((resolve) => void options.clock.after(waitMs, resolve));
    } catch (error) {
      if (!(error instanceof AppError && error.code.startsWith("api."))) throw error;
      return { ok: false, status: { code: 503, reason: "ServiceUnavailable", message: error.message } };
    }
  }
}
