// The store's lineage, as one row of replicated state: its random ID, and the stores that it was restored from.
import { emptyBytes, utf8 } from "@keelson/base";
import type { Tables } from "@keelson/mvcc";
import { storepb } from "@keelson/wire";
import { ancestorsMax } from "./limits.ts";

export const lineageKey = utf8("lineage");

export class LineageStore {
  readonly #tables: Tables;
  #lineage: storepb.Lineage;

  constructor(tables: Tables) {
    this.#tables = tables;
    this.#lineage = storepb.Lineage.decode(tables.settings.get(lineageKey) ?? emptyBytes);
  }

  get(): storepb.Lineage {
    return this.#lineage;
  }

  set(lineage: storepb.Lineage): void {
    this.#lineage = lineage;
    this.#tables.settings.put(lineageKey, storepb.Lineage.encode(lineage));
  }
}

/**
 * The lineage of a store that is restored from `parent`. It has no ID yet: each member is restored by a command of its
 * own, so they can agree on a random one only once they run.
 */
export function lineageOfChild(
  parent: storepb.Lineage | undefined,
  restore: Omit<storepb.Lineage, "id" | "ancestors">,
): storepb.Lineage {
  const ancestors = parent === undefined ? [] : [parent.id, ...parent.ancestors].filter((id) => id !== "");
  return { ...restore, id: "", ancestors: ancestors.slice(0, ancestorsMax) };
}
