// The group versions served by aggregated API servers, according to the cached APIServices. Consulted on every request,
// and rebuilt only when an APIService changes.
import { type APIService, builtinKinds } from "@keelson/api";
import type { Collection } from "../cache/collection.ts";
import type { WatchCache } from "../cache/watch-cache.ts";

export type RemoteApi = {
  /** Name of the APIService: `v1beta1.example.com`. */
  readonly name: string;
  readonly uid: string;
  readonly group: string;
  readonly version: string;
  readonly service: { readonly namespace: string; readonly name: string; readonly port: number };
  /** Base64-encoded CAs that verify the server's certificate; undefined means the system's root CAs. */
  readonly caBundle: string | undefined;
  /** Skips TLS verification. */
  readonly isUnverified: boolean;
  /** The Available condition. Requests are proxied only if it is true. */
  readonly isAvailable: boolean;
};

const resource = "apiregistration.k8s.io/apiservices";
/**
 * Groups that an APIService cannot take over. metrics.k8s.io is not among them, so that metrics-server can replace the
 * built-in one.
 */
const ownGroups: ReadonlySet<string> = new Set(builtinKinds.groups.map(({ group }) => group));

export class RemoteApis {
  readonly #cache: WatchCache;
  #seen: { readonly collection: Collection; readonly revision: number } | undefined;
  #apis: ReadonlyMap<string, RemoteApi> = new Map();

  constructor(cache: WatchCache) {
    this.#cache = cache;
  }

  /** The API that serves a path: `/apis/<group>/<version>`, anything below it, or its OpenAPI document. */
  of(path: string): RemoteApi | undefined {
    const apis = this.#current();
    if (apis.size === 0) return undefined;
    const [, group = "", version = ""] = /^\/+(?:openapi\/v3\/)?apis\/+([^/]+)\/+([^/]+)/.exec(path) ?? [];
    return apis.get(`${group}/${version}`);
  }

  all(): readonly RemoteApi[] {
    return [...this.#current().values()];
  }

  #current(): ReadonlyMap<string, RemoteApi> {
    const collection = this.#cache.collection(resource);
    const { lastRevision: revision } = collection;
    if (this.#seen?.collection === collection && this.#seen.revision === revision) return this.#apis;
    this.#seen = { collection, revision };
    const found = [...collection.objects.range(new Uint8Array(0), undefined)].flatMap(
      ([, { object }]) => remoteApiOf(object as APIService) ?? [],
    );
    this.#apis = new Map(found.map((api) => [`${api.group}/${api.version}`, api]));
    return this.#apis;
  }
}

/** Undefined for a locally served group version. */
function remoteApiOf({ metadata, spec, status }: APIService): RemoteApi | undefined {
  const { group = "", version = "", service } = spec ?? {};
  if (service === undefined || service === null || group === "" || ownGroups.has(group)) return undefined;
  const available = status?.conditions?.find(({ type }) => type === "Available");
  return {
    name: metadata.name ?? "",
    uid: metadata.uid ?? "",
    group,
    version,
    service: { namespace: service.namespace ?? "", name: service.name ?? "", port: service.port ?? 443 },
    caBundle: spec?.caBundle,
    isUnverified: spec?.insecureSkipTLSVerify === true,
    isAvailable: available?.status === "True",
  };
}
