// Which states a read may be answered with, by the rules for `resourceVersion` in Kubernetes' API concepts.

export type ReadKind =
  /** The newest state, confirmed with the store. */
  | { readonly kind: "consistent" }
  /** Any state, however old. */
  | { readonly kind: "any" }
  | { readonly kind: "not-older" }
  /** A list at a revision, or a watch of all changes after it. It fails with 410 if the server no longer has that. */
  | { readonly kind: "exact"; readonly revision: number }
  /** A further page of a list. */
  | { readonly kind: "continued" };

export function readKindOf(verb: string, query: URLSearchParams): ReadKind {
  const version = query.get("resourceVersion") ?? "";
  const match = query.get("resourceVersionMatch") ?? "";
  if ((query.get("continue") ?? "") !== "") return { kind: "continued" };
  if (version === "") return { kind: "consistent" };
  if (version === "0") return { kind: "any" };
  const isPaged = Number(query.get("limit")) > 0;
  const isExactList = verb === "list" && (match === "Exact" || (match === "" && isPaged));
  const isResumedWatch = verb === "watch" && query.get("sendInitialEvents") !== "true";
  return isExactList || isResumedWatch ? { kind: "exact", revision: Number(version) } : { kind: "not-older" };
}

/** The query that makes a list of any state return the one at `revision`. A watch cache ignores `limit`. */
export function queryAtRevision(query: URLSearchParams, revision: number): URLSearchParams {
  const exact = new URLSearchParams(query);
  exact.set("resourceVersion", String(revision));
  exact.set("resourceVersionMatch", "Exact");
  exact.delete("limit");
  return exact;
}
