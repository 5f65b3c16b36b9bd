// The settings of the archive, from the --archive flags.
import { archiveDirectory, keysWithPrefix } from "@keelson/archive";
import { utf8 } from "@keelson/base";
import type { Findings, StoreFlagValues } from "./flags.ts";
import type { ArchiveSettings } from "./member/archive/parts.ts";

type Context = Findings & { readonly dataDir: string; readonly given: ReadonlySet<string> };

/** Undefined without --archive. */
export function archiveSettings(values: StoreFlagValues, context: Context): ArchiveSettings | undefined {
  const { dataDir, given, problems, warnings } = context;
  if (!values.archive) {
    // Whoever sets a retention expects a history, unless they have turned it off themselves.
    const findings = given.has("archive") ? warnings : problems;
    for (const name of given)
      if (name.startsWith("archive-")) findings.push(`--${name} has no effect without --archive`);
    return undefined;
  }
  const limit = (name: `archive-${"bytes" | `${"" | "secret-" | "heartbeat-"}retention`}`): number => {
    if (values[name] < 0) problems.push(`--${name} must not be negative`);
    return values[name] === 0 ? Infinity : values[name];
  };
  const ranges = (prefixes: readonly string[]) =>
    prefixes.filter((prefix) => prefix !== "").map((prefix) => keysWithPrefix(utf8(prefix)));
  return {
    directory: `${dataDir}/${archiveDirectory}`,
    retentionMs: limit("archive-retention"),
    bytesMax: limit("archive-bytes"),
    secrets: { ranges: ranges(values["archive-secret-prefixes"]), retentionMs: limit("archive-secret-retention") },
    heartbeats: {
      ranges: ranges(values["archive-heartbeat-prefixes"]),
      retentionMs: limit("archive-heartbeat-retention"),
    },
  };
}
