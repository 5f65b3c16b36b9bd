// What an update of the status subresource takes from the request.
import type { KubeObject } from "../object/kube-object.ts";

/** `old` with the status and annotations of `object`, and its labels where upstream allows that. */
export function withStatusOf<T extends KubeObject>(object: T, old: T, { mayChangeLabels = false } = {}): T {
  const { annotations, managedFields, resourceVersion, uid } = object.metadata;
  const { labels } = mayChangeLabels ? object.metadata : old.metadata;
  const { annotations: _a, labels: _l, managedFields: _m, ...kept } = old.metadata;
  const metadata = {
    ...kept,
    ...(labels === undefined ? {} : { labels }),
    ...(annotations === undefined ? {} : { annotations }),
    ...(managedFields === undefined ? {} : { managedFields }),
    ...(resourceVersion === undefined ? {} : { resourceVersion }),
    ...(uid === undefined ? {} : { uid }),
  };
  const { status: _old, ...rest } = old;
  const { status } = object;
  return { ...rest, metadata, ...(status === undefined ? {} : { status }) } as T;
}
