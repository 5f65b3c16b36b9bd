// Deprecation warnings for kinds.
import type { Kind } from "./kind.ts";

const successors: Readonly<Record<string, string>> = {
  endpoints: "v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice",
  componentstatuses: "v1 ComponentStatus is deprecated in v1.19+",
};

/** The text of the `Warning` header; undefined if the kind is not deprecated. */
export function deprecationOf({ custom, group, resource }: Kind): string | undefined {
  if (custom !== undefined) return custom.deprecation;
  return group === "" ? successors[resource] : undefined;
}
