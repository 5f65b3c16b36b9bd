// The kinds that a cluster serves. Aggregated discovery takes two requests; a server before Kubernetes 1.30 is asked
// for each of its groups.
import { type JsonObject, objectsAt, type ResourceType, stringsAt, textAt } from "@keelson/api";
import { type ApiClient, discoverResources } from "@keelson/control";
import { errorOf, type Requests } from "./requests.ts";

/** A kind that can be listed and watched, in its preferred version. */
export type DiscoveredKind = ResourceType & {
  readonly singular: string;
  readonly shortNames: readonly string[];
  /** Empty if the server has no aggregated discovery. */
  readonly subresources: readonly string[];
};

/** What discovery found. */
export type Served = {
  readonly kinds: readonly DiscoveredKind[];
  /** The groups whose server does not answer. Their kinds are unknown. */
  readonly unavailable: readonly string[];
};

const accept = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList,application/json";

/** Finds the served kinds. Throws ApiError, or AppError `api.unreachable`. */
export async function discover(requests: Requests): Promise<Served> {
  const documents: JsonObject[] = [];
  for (const answer of await Promise.all(["/api", "/apis"].map((path) => requests.json(path, { accept })))) {
    if (!answer.ok) throw errorOf(answer);
    documents.push(answer.body);
  }
  if (documents.some(({ kind }) => kind !== "APIGroupDiscoveryList")) return discoverByGroup(requests);
  const versions = documents
    .flatMap((document) => objectsAt(document, "items"))
    .flatMap((group) =>
      objectsAt(group, "versions").map((entry) => ({ group: textAt(group, "metadata", "name"), entry })),
    );
  const all = versions.flatMap(({ group, entry }) =>
    objectsAt(entry, "resources")
      .filter((resource) => ["list", "watch"].every((verb) => stringsAt(resource, "verbs").includes(verb)))
      .map((resource) => kindOf(group, textAt(entry, "version"), resource)),
  );
  const byResource = Map.groupBy(all, ({ group, resource }) => `${group}/${resource}`);
  return {
    kinds: [...byResource.values()].flatMap((same) => same.slice(0, 1)),
    unavailable: versions.filter(({ entry }) => entry["freshness"] === "Stale").map(({ group }) => group),
  };
}

function kindOf(group: string, version: string, entry: JsonObject): DiscoveredKind {
  return {
    group,
    version,
    resource: textAt(entry, "resource"),
    kind: textAt(entry, "responseKind", "kind"),
    namespaced: textAt(entry, "scope") === "Namespaced",
    singular: textAt(entry, "singularResource"),
    shortNames: stringsAt(entry, "shortNames"),
    subresources: objectsAt(entry, "subresources").map((one) => textAt(one, "subresource")),
  };
}

async function discoverByGroup(requests: Requests): Promise<Served> {
  const read: ApiClient["read"] = async (path, options) => {
    const answer = await requests.json(path, { timeoutMs: options?.timeoutMs });
    // What a proxy answers in the server's place must not pass for a cluster that serves nothing.
    if (answer.ok && !["groups", "resources", "versions"].some((field) => field in answer.body))
      return { ok: false, status: { code: 502, reason: "", message: `${path} is no discovery document` } };
    if (answer.ok) return { ok: true, object: answer.body };
    return { ok: false, status: { code: answer.status, reason: "", message: answer.message } };
  };
  const { resources, unavailable } = await discoverResources({ read });
  return {
    kinds: resources.map((resource) => ({ ...resource, subresources: [] })),
    unavailable: unavailable.map(({ group }) => group),
  };
}

/** Finds the kind that kubectl would take a word for, such as `deploy`, `Deployment` or `deployments.v1.apps`. */
export function kindNamed({ kinds }: Served, word: string): DiscoveredKind | undefined {
  const [name = "", ...rest] = word.toLowerCase().split(".");
  const group = rest.join(".");
  return kinds.find(
    (one) =>
      [one.resource, one.singular, one.kind.toLowerCase(), ...one.shortNames].includes(name) &&
      (one.group.startsWith(group) || `${one.version}.${one.group}` === group),
  );
}
