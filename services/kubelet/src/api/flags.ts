// The kubelet's flags for the logs of its host.
import type { FlagSpec, FlagValues } from "@keelson/process";

export const systemLogFlags = {
  "enable-system-log-handler": { kind: "bool", default: true, help: "serve the files of /var/log at /logs/" },
  "enable-system-log-query": {
    kind: "bool",
    default: false,
    help: "also answer /logs/?query=SERVICE from systemd's journal",
  },
} as const satisfies FlagSpec;

/** What `/logs/` serves. */
export type SystemLogs = "nothing" | "files" | "queries";

export function systemLogsOf(values: FlagValues<typeof systemLogFlags>, problems: string[]): SystemLogs {
  if (values["enable-system-log-handler"]) return values["enable-system-log-query"] ? "queries" : "files";
  if (values["enable-system-log-query"]) problems.push("--enable-system-log-query needs --enable-system-log-handler");
  return "nothing";
}
