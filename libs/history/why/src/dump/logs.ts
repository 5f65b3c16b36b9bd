// Recognizes the logs of containers in a dump, and gives their lines the timestamps that a kubelet would. Pure.
import type { LogSource } from "@keelson/findings";

/** Where must-gather, and where the support bundles of Troubleshoot and Rancher keep a container's log. */
const layouts: readonly RegExp[] = [
  /(?:^|\/)(?<namespace>[^/]+)\/pods\/(?<pod>[^/]+)\/[^/]+\/(?<container>[^/]+)\/logs\/(?:current|previous)\.log$/,
  /(?:^|\/)(?<namespace>[^/]+)\/(?<pod>[^/]+)\/(?<container>[^/]+?)(?:-previous)?\.log(?:\.1)?$/,
];

/** The log that a file holds, if its path tells. */
export function logAt(path: string): LogSource | undefined {
  const groups = layouts.map((layout) => layout.exec(path)?.groups).find((one) => one !== undefined);
  if (groups === undefined) return undefined;
  const { namespace = "", pod = "", container = "" } = groups;
  return { namespace, pod, container, isPrevious: /[/-]previous\.log$|\.1$/.test(path) };
}

/** A text that is equal for equal logs. */
export function logKey({ namespace, pod, container, isPrevious }: LogSource): string {
  return [namespace, pod, container, isPrevious].join("/");
}

/**
 * The lines of a log. Most collectors ask for no timestamps, and last month's errors would pass for current ones. So a
 * line gets the time that the program wrote into it, or else that of the line before. A time without a zone is UTC.
 */
export function stampedLines(text: string, dumpMs: number): readonly string[] {
  let stamp = "";
  return text.split(/\r?\n/).flatMap((line) => {
    if (line === "") return [];
    const atMs = timeIn(line, dumpMs);
    if (!Number.isNaN(atMs)) stamp = `${new Date(atMs).toISOString()} `;
    return /^\d{4}-\d\d-\d\dT[\d:.]+(?:Z|[+-]\d\d:\d\d) /.test(line) ? line : stamp + line;
  });
}

const dayMs = 86_400_000;
/** A date counts at the start of a line or in a field for it. Elsewhere it may be a certificate's expiry. */
const ownTime =
  /(?:^.{0,12}?|\b(?:time|ts|timestamp)"?[=:] ?"?)(\d{4}[-/]\d\d[-/]\d\d)[T ](\d\d:\d\d:\d\d)[.,\d]*([+-]\d\d:?\d\d)?/;

function timeIn(line: string, dumpMs: number): number {
  const [, month, day, clock] = /^[IWEF](\d\d)(\d\d) (\d\d:\d\d:\d\d)/.exec(line) ?? [];
  if (clock !== undefined) {
    // klog writes no year.
    const year = new Date(dumpMs + dayMs).getUTCFullYear();
    const times = [year, year - 1].map((one) => Date.parse(`${one}-${month}-${day}T${clock}Z`));
    return times.find((atMs) => atMs <= dumpMs + dayMs) ?? NaN;
  }
  const [, date, time, zone = "Z"] = ownTime.exec(line) ?? [];
  if (date !== undefined) return Date.parse(`${date.replaceAll("/", "-")}T${time}${zone}`);
  return 1_000 * Number(/"ts": ?(\d{10})\b/.exec(line)?.[1]);
}
