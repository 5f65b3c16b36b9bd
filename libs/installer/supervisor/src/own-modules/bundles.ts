// Locates the bundle of a program. A killed process restarts in half the time when Node does not have to resolve, read
// and link five hundred modules. libs/installer/supervisor/src/bundles builds them.
import { existsSync, readdirSync, readFileSync, readlinkSync, statSync } from "node:fs";
import { dirname, extname, join } from "node:path";

/** Of the checkout or, once installed, of its `dist`. */
export const root = join(import.meta.dirname, "../../../../..");

/** `.ts` in a checkout, `.js` once installed: the extension of every file that is started by its path. */
export const sourceEnding = extname(import.meta.filename);
/** An installed copy never changes, and has its bundles from the start. */
export const isInstalled = sourceEnding === ".js";

/** In a checkout this links to the newest set. A set never changes, because running processes keep reading from it. */
export const bundles = join(root, isInstalled ? "programs" : "node_modules/.cache/keelson/programs");

/** Set by tests: a program without a current bundle fails instead of running from its sources. */
export const requireBundlesVariable = "KEELSON_REQUIRE_BUNDLES";

/** Stored next to each bundle of a checkout: the sources that it was built from. */
export type BundleRecord = {
  /** Path relative to the root, modification time in ms, and size. */
  readonly sources: readonly (readonly [path: string, changedMs: number, size: number])[];
};

/** The programs outside services/, by name: the folder of each one's main module. */
const otherPrograms: ReadonlyMap<string, string> = new Map([
  ["envtest", "libs/testing/envtest/src"],
  ["plan", "libs/preview/plan/src"],
  // A checkout runs its chaos scenarios from their sources.
  ...(isInstalled ? [["chaos", "chaos"] as const] : []),
]);

/** Those, and the folders of services/ that have a main module. The dashboard has none: it runs within other programs. */
export function programNames(): readonly string[] {
  return [...readdirSync(join(root, "services")), ...otherPrograms.keys()].filter((name) => existsSync(mainOf(name)));
}

export function mainOf(service: string): string {
  return join(root, otherPrograms.get(service) ?? `services/${service}/src`, `main${sourceEnding}`);
}

/** The program whose main module is at `path`, from the root. */
export function programAt(path: string): string | undefined {
  const [, folder, service] = /^(services\/([a-z-]+)\/src|.+)\/main\.[jt]s$/.exec(path) ?? [];
  return service ?? [...otherPrograms].find(([, other]) => other === folder)?.[0];
}

/** The file to run in place of a program's main module; undefined when there is none, or when a source has changed. */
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
