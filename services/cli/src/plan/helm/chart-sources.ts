// The sources of charts that the user allows with `--chart-source`. A pull request names addresses and paths too, and this file
// decides which of them may be read.
import { realpath } from "node:fs/promises";
import { join, sep } from "node:path";
import { usageError } from "../flags.ts";
import { invalid } from "../manifest-files.ts";

/** Charts at `url` are read from the `folder` if there is one, and are otherwise downloaded by helm. */
export type ChartSource = { readonly url: string; readonly folder: string | undefined };

/** Parses `URL` or `URL=FOLDER`. Throws AppError `cli.usage`, or `plan.invalid` for a folder that does not exist. */
export async function parseChartSource(text: string): Promise<ChartSource> {
  const [, url = "", given] = /^([^=]+)(?:=(.+))?$/.exec(text) ?? [];
  if (given === undefined && !/^(?:https?|oci):\/\/[^/]/.test(url))
    throw usageError("--chart-source takes the URL of a Helm repository or an OCI registry, or URL=FOLDER");
  const folder =
    given && (await realpath(given).catch(() => Promise.reject(invalid(`--chart-source: ${given} does not exist`))));
  return { url: withoutSuffix(url), folder };
}

/** Returns an address without a final `.git` or slash. */
export function withoutSuffix(url: string): string {
  return url.replace(/(?:\.git)?\/?$/, "");
}

/** Returns the source that allows an address. That of an OCI registry also allows the plain paths below it. */
export function sourceFor(sources: readonly ChartSource[], address: string): ChartSource | undefined {
  const url = withoutSuffix(address);
  const isBelow = (source: ChartSource): boolean =>
    source.url.startsWith("oci://") &&
    url.startsWith(source.url) &&
    /^(?:\/[a-z\d][\w.-]*)+$/.test(url.slice(source.url.length));
  // Nothing is fetched for a folder, so another spelling of its repository cannot lead elsewhere.
  const isSameRepository = (source: ChartSource): boolean =>
    source.folder !== undefined && repositoryOf(source.url) === repositoryOf(url);
  return sources.find((source) => source.url === url) ?? sources.find(isBelow) ?? sources.find(isSameRepository);
}

/** The host and path of a repository, which are the same in `https://host/path` and `git@host:path`. */
function repositoryOf(url: string): string {
  const place = url.replace(/^(?:[a-z+]+:\/\/)?(?:[^@/]+@)?/i, "");
  return (url.includes("://") ? place.replace(/^([^/]+):\d+/, "$1") : place.replace(/:\/?/, "/")).toLowerCase();
}

/** Returns where a path leads, or undefined if that does not exist. Throws AppError `plan.invalid` if it leaves the folder. */
export async function pathWithin(folder: string, path: string): Promise<string | undefined> {
  const named = join(folder, path);
  const target = await realpath(named).catch(() => undefined);
  // A checkout's `.git` may hold the token of the pipeline.
  const isInside = (one: string): boolean =>
    (one + sep).startsWith(folder + sep) && !one.slice(folder.length).includes(`${sep}.`);
  if (!isInside(named) || !isInside(target ?? named))
    throw invalid(`${path} is hidden, or outside the folder of --chart-source`);
  return target;
}
