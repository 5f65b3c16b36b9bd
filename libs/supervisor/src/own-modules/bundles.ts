// Programs in few files: a process that is killed is back in half the time when Node has not five hundred modules to find,
// read and link. libs/supervisor/src/bundles makes them.
import { existsSync, readFileSync, readlinkSync, statSync } from "node:fs";
import { dirname, extname, join } from "node:path";

/** Of the checkout or, once installed, of its `dist`. */
export const root = join(import.meta.dirname, "../../../..");

/** `.ts` in a checkout, `.js` once installed: the ending of every file that is started by its path. */
export const sourceEnding = extname(import.meta.filename);
/** An installed copy never changes, and has its bundles from the start. */
export const isInstalled = sourceEnding === ".js";

/** In a checkout it leads to the newest set. A set stays as it is: processes go on reading the files they started from. */
export const bundles = join(root, isInstalled ? "programs" : "node_modules/.cache/keelson/programs");

/** Set by tests: a program without a current bundle fails instead of running from its sources. */
export const requireBundlesVariable = "KEELSON_REQUIRE_BUNDLES";

/** Beside each bundle of a checkout: what it was made from. */
export type BundleRecord = {
  /** Path below the root, time of its last change in ms, bytes. */
  readonly sources: readonly (readonly [path: string, changedMs: number, size: number])[];
};

/** The file to run in place of `services/<service>/src/main.ts`; undefined when there is none, or when a source has changed. */
export function bundleOf(service: string): string | undefined {
  if (isInstalled) {
    const file = join(bundles, `${service}.mjs`);
    return existsSync(file) ? file : undefined;
  }
  try {
    const set = join(dirname(bundles), readlinkSync(bundles));
    const { sources } = JSON.parse(readFileSync(join(set, `${service}.json`), "utf8")) as BundleRecord;
    return sources.every(isUnchanged) ? join(set, `${service}.mjs`) : undefined;
  } catch {
    return undefined; // none was made yet, or a source is gone
  }
}

function isUnchanged([path, changedMs, size]: BundleRecord["sources"][number]): boolean {
  const now = statSync(`${root}/${path}`);
  return now.mtimeMs === changedMs && now.size === size;
}
