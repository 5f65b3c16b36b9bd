// Turns the reads that the model asks for into few requests. Pure.
import type { Read } from "@keelson/findings";
import { resourceName } from "@keelson/history";
import { getsBeforeListMax, namespacesBeforeListMax } from "./limits.ts";

/**
 * Replaces many gets by a list of their namespace, and reads in many namespaces by a list of all. `hasFailed` says
 * whether such a list was tried in vain: somebody who may not list may still be allowed the smaller reads.
 */
export function combineReads(reads: readonly Read[], hasFailed: (list: Read) => boolean): readonly Read[] {
  return [...Map.groupBy(reads, resourceName).values()].flatMap((ofResource) => {
    const { group, resource } = ofResource[0] as Read;
    const listOf = (namespace: string): Read => ({ group, resource, namespace, name: "" });
    const byNamespace = Map.groupBy(ofResource, ({ namespace }) => namespace);
    const isWide = byNamespace.size > namespacesBeforeListMax || byNamespace.get("")?.some(isList) === true;
    if (isWide && !hasFailed(listOf(""))) return listOf("");
    return [...byNamespace].flatMap(([namespace, own]) => {
      const isMany = own.length > getsBeforeListMax || own.some(isList);
      return isMany && !hasFailed(listOf(namespace)) ? listOf(namespace) : own.filter((read) => !isList(read));
    });
  });
}

/** Whether a read is a list, and not the get of one object. */
export function isList({ name }: Read): boolean {
  return name === "";
}
