// Translates a request for a past state into a request to the live API server. Pure.

export type PastRequest =
  | { readonly kind: "rejected"; readonly message: string }
  /** Discovery, OpenAPI, and questions about the caller's permissions. */
  | { readonly kind: "passed"; readonly target: string }
  | { readonly kind: "list"; readonly target: string }
  /** One object, which is read as a list because only lists can ask for an exact revision. */
  | { readonly kind: "get"; readonly target: string; readonly name: string }
  /** A watch that stays quiet after the objects of `target`, if it starts with any. */
  | { readonly kind: "watch"; readonly target: string | undefined; readonly hasBookmark: boolean }
  /** Current usage, which has no past. */
  | { readonly kind: "metrics" };

/** Resource, name and subresource. `namespaces/NAME` is a prefix only if something follows it. */
const objects =
  /^(?<list>\/(?:api|apis\/[^/]+)\/[^/]+(?:\/namespaces\/[^/]+(?=\/(?!status$)))?\/[^/]+)(?:\/(?<name>[^/]+))?(?<below>\/.*)?$/;

const reviews = /^\/apis\/auth(?:oriz|entic)ation\.k8s\.io\/v1\/selfsubject\w*reviews$/;

export function pastRequestOf(method: string, url: string, revision: number): PastRequest {
  const { pathname, search, searchParams: query } = new URL(`http://past${url}`);
  const passed = { kind: "passed", target: pathname + search } as const;
  if (method === "POST" && reviews.test(pathname)) return passed;
  if (method !== "GET") return { kind: "rejected", message: "a past state is read-only" };
  const { list, name, below = "" } = objects.exec(pathname)?.groups ?? {};
  if (list === undefined) return passed;
  if (below !== "" && below !== "/status")
    return { kind: "rejected", message: "subresources cannot be read at a past revision" };
  if (list.startsWith("/apis/metrics.k8s.io/")) return { kind: "metrics" };
  const isWatch = name === undefined && /^(?:true|1)$/.test(query.get("watch") ?? "");
  const hasBookmark = query.get("sendInitialEvents") === "true";
  const hasObjects = hasBookmark || /^0?$/.test(query.get("resourceVersion") ?? "");
  for (const parameter of [
    "watch",
    "sendInitialEvents",
    "allowWatchBookmarks",
    "resourceVersion",
    "resourceVersionMatch",
  ])
    query.delete(parameter);
  if (name !== undefined)
    query.set("fieldSelector", `metadata.name=${decodeURIComponent(name).replaceAll(/[\\,=]/g, "\\$&")}`);
  // A continue token carries the first page's revision.
  if (!query.has("continue")) {
    query.set("resourceVersion", String(revision));
    query.set("resourceVersionMatch", "Exact");
  }
  // kubectl shows the warning that names them.
  query.set("skipErased", "true");
  if (isWatch) query.delete("limit");
  const target = `${list}?${query.toString()}`;
  if (isWatch) return { kind: "watch", target: hasObjects ? target : undefined, hasBookmark };
  return name === undefined ? { kind: "list", target } : { kind: "get", target, name };
}
