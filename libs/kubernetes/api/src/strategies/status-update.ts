// What an update of the status subresource takes from the request.
import type { KubeObject } from "../object/kube-object.ts";

/** The metadata that clients may change. */
export const clientMetadata = ["annotations", "finalizers", "labels", "ownerReferences"] as const;

export type ClientMetadata = (typeof clientMetadata)[number];

/** `old` with the status and metadata of `object`, except for the metadata in `kept`. */
export function withStatusOf<T extends KubeObject>(object: T, old: T, kept: readonly ClientMetadata[] = []): T {
  const metadata: Record<string, unknown> = { ...object.metadata };
  for (const field of kept) {
    if (old.metadata[field] === undefined) delete metadata[field];
    else metadata[field] = old.metadata[field];
  }
  const { status: _old, ...rest } = old;
  const { status } = object;
  return { ...rest, metadata, ...(status === undefined ? {} : { status }) } as T;
}
