// Parses the query of `/logs/?query=…`, and turns its options into arguments of journalctl.
import { parseTime } from "@keelson/api";
import { nodeLogs } from "../limits.ts";

export type NodeLogQuery =
  | { readonly kind: "file"; readonly path: string }
  /** `filters` is empty if the query has no options. */
  | { readonly kind: "services"; readonly names: readonly string[]; readonly filters: readonly string[] }
  | { readonly kind: "invalid"; readonly problem: string };

type Query = ReadonlyMap<string, readonly string[]>;

/** Undefined if the request has neither `query` nor an option. */
export function parseNodeLogQuery(query: Query): NodeLogQuery | undefined {
  const invalid = (problem: string): NodeLogQuery => ({ kind: "invalid", problem });
  const filters = journalFilters(query);
  if (typeof filters === "string") return invalid(filters);
  if (!query.has("query") && filters.length === 0) return undefined;
  const names = (query.get("query") ?? []).filter((name) => name.trim() !== "");
  if (names.length === 0) return invalid("query cannot be empty");
  const path = names.find((name) => /[/\\]/.test(name));
  if (path !== undefined && names.length > 1)
    return invalid("query: cannot specify a file and another file or a service");
  if (path !== undefined)
    return filters.length > 0 ? invalid("query: cannot specify file with options") : { kind: "file", path };
  if (names.length > nodeLogs.servicesMax) return invalid(`query: must have at most ${nodeLogs.servicesMax} items`);
  const unsafe = names.find((name) => !/^[\w.:@-]{1,256}$/.test(name));
  if (unsafe !== undefined)
    return invalid(`query: Invalid value: ${JSON.stringify(unsafe)}: input contains unsupported characters`);
  return { kind: "services", names, filters };
}

/** A string says which option is invalid. */
function journalFilters(query: Query): readonly string[] | string {
  const option = (name: string): string | undefined => query.get(name)?.[0] || undefined;
  const filters: string[] = [];
  for (const bound of ["since", "until"]) {
    const time = option(`${bound}Time`);
    if (time === undefined) continue;
    const ms = parseTime(time);
    if (ms === undefined) return `${bound}Time: invalid time format`;
    filters.push(`--${bound}=@${Math.max(0, Math.floor(ms / 1000))}`);
  }
  if ((parseTime(option("sinceTime")) ?? 0) > (parseTime(option("untilTime")) ?? Number.POSITIVE_INFINITY))
    return "untilTime: must be after `sinceTime`";
  const lines = option("tailLines");
  if (lines !== undefined && !(/^\d+$/.test(lines) && Number(lines) <= nodeLogs.linesMax))
    return `tailLines: must be between 0 and ${nodeLogs.linesMax}, inclusive`;
  if (lines !== undefined) filters.push(`--lines=${Number(lines)}`);
  const boot = option("boot");
  if (boot !== undefined && !/^(0|-\d{1,9})$/.test(boot)) return "boot: must be less than 1";
  if (boot !== undefined) filters.push(`--boot=${boot}`);
  const pattern = option("pattern");
  if (pattern?.includes("\0") === true) return "pattern: must not contain NUL";
  return pattern === undefined ? filters : [...filters, `--grep=${pattern}`];
}
