// The lists that a tool's writes depend on. They are read before the snapshot, because the writes decide what that has to copy.
import { type KubeObject, keyOf, resourceId, type ResourceType } from "@keelson/api";
import { listResource } from "@keelson/control";
import type { Clock } from "@keelson/ports";
import type { Subject } from "../dry-runs.ts";
import { clientOver, metadataClientOver, type Send } from "../requests.ts";
import { rejectFailedList } from "../snapshot.ts";

/** An object that exists. */
export type Existing = Subject & { readonly live: KubeObject };

/** Without a `namespace`, all are listed. Only the metadata is, unless the list `isWhole`. */
type ListOptions = { readonly namespace?: string; readonly selector?: string; readonly isWhole?: boolean };

/** Returns undefined if the caller may not list the objects. Throws AppError `plan.unlisted` if the request fails. */
export type List = (type: ResourceType, options?: ListOptions) => Promise<readonly Existing[] | undefined>;

/** The result reads each list once. */
export function objectLister(send: Send, clock: Clock): List {
  const known = new Map<string, ReturnType<List>>();
  const read: List = async (type, { namespace, selector, isWhole = false } = {}) => {
    const objects = new Map<string, KubeObject>();
    const outcome = await listResource((isWhole ? clientOver : metadataClientOver)(send, clock), type, {
      clock,
      namespace: (type.namespaced && namespace) || undefined,
      labelSelector: selector || undefined,
      withoutOwners: true,
      onPage: ({ items }) => {
        for (const item of items as readonly KubeObject[]) objects.set(keyOf(item), item);
      },
    });
    if (outcome.ok)
      return [...objects.values()].map((live) => ({
        type,
        namespace: live.metadata.namespace ?? "",
        name: live.metadata.name ?? "",
        live,
      }));
    rejectFailedList(type, outcome.status);
    return undefined;
  };
  return (type, options) => {
    const key = JSON.stringify([resourceId(type), options]);
    const list = known.get(key) ?? read(type, options);
    known.set(key, list);
    return list;
  };
}
