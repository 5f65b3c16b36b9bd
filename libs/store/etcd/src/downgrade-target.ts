// The target version of a cluster downgrade, as one row of replicated state.
import { text, utf8 } from "@keelson/base";
import type { Tables } from "@keelson/mvcc";

const key = utf8("downgrade");

/** Undefined when no downgrade is in progress. */
export function readDowngradeTarget({ settings }: Tables): string | undefined {
  const row = settings.get(key);
  return row && text(row);
}

/** An empty version cancels the downgrade. */
export function writeDowngradeTarget({ settings }: Tables, version: string): void {
  if (version === "") settings.delete(key);
  else settings.put(key, utf8(version));
}
