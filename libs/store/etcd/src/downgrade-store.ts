// The target version of a cluster downgrade, as one row of replicated state.
import { text, utf8 } from "@keelson/base";
import type { Tables } from "@keelson/mvcc";

const key = utf8("downgrade");

export class DowngradeStore {
  readonly #tables: Tables;
  #target: string | undefined;

  constructor(tables: Tables) {
    this.#tables = tables;
    const row = tables.settings.get(key);
    this.#target = row === undefined ? undefined : text(row);
  }

  /** The target version, or undefined when no downgrade is in progress. */
  get target(): string | undefined {
    return this.#target;
  }

  /** An empty version cancels the downgrade. */
  set(version: string): void {
    this.#target = version === "" ? undefined : version;
    if (version === "") this.#tables.settings.delete(key);
    else this.#tables.settings.put(key, utf8(version));
  }
}
