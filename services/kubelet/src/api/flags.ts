// The flags of the kubelet API: which handlers it has, who may call it, and its TLS.
import type { ServerTls } from "@keelson/ports";
import { type FlagSpec, type FlagValues, openSslCiphers } from "@keelson/process";

export const apiFlags = {
  "enable-server": { kind: "bool", default: true, help: "serve the kubelet API" },
  "enable-debugging-handlers": {
    kind: "bool",
    default: true,
    help: "serve logs, exec, attach, port-forward, checkpoints and the configuration; if false, no log goes to the log store either",
  },
  "enable-system-log-handler": { kind: "bool", default: true, help: "serve the files of /var/log at /logs/" },
  "enable-system-log-query": {
    kind: "bool",
    default: false,
    help: "also answer /logs/?query=SERVICE from systemd's journal",
  },
  "authentication-token-webhook": {
    kind: "bool",
    default: true,
    help: "accept bearer tokens on the kubelet API, besides client certificates",
  },
  "tls-min-version": {
    kind: "string",
    default: "VersionTLS12",
    oneOf: ["VersionTLS10", "VersionTLS11", "VersionTLS12", "VersionTLS13"],
    help: "oldest TLS version of the kubelet API; versions before 1.2 are never accepted",
  },
  "tls-cipher-suites": {
    kind: "list",
    default: [],
    help: "cipher suites of the kubelet API for TLS 1.2, by Go's names",
  },
} as const satisfies FlagSpec;

/** What `/logs/` serves. */
export type SystemLogs = "nothing" | "files" | "queries";

export type ApiConfig = {
  readonly isEnabled: boolean;
  readonly hasDebuggingHandlers: boolean;
  readonly systemLogs: SystemLogs;
  readonly acceptsTokens: boolean;
  readonly protocol: Pick<ServerTls, "ciphers" | "minVersion">;
};

type Values = FlagValues<typeof apiFlags>;

/** Appends what is wrong to `problems`. */
export function apiConfigOf(values: Values, problems: string[]): ApiConfig {
  return {
    isEnabled: values["enable-server"],
    hasDebuggingHandlers: values["enable-debugging-handlers"],
    systemLogs: systemLogsOf(values, problems),
    acceptsTokens: values["authentication-token-webhook"],
    protocol: protocolOf(values, problems),
  };
}

function systemLogsOf(values: Values, problems: string[]): SystemLogs {
  if (values["enable-system-log-handler"]) return values["enable-system-log-query"] ? "queries" : "files";
  if (values["enable-system-log-query"]) problems.push("--enable-system-log-query needs --enable-system-log-handler");
  return "nothing";
}

function protocolOf(values: Values, problems: string[]): ApiConfig["protocol"] {
  const suites = values["tls-cipher-suites"];
  const { ciphers, unknown } = openSslCiphers(suites);
  for (const name of unknown) problems.push(`--tls-cipher-suites: ${name} is not the Go name of a cipher suite`);
  // A list without a suite of TLS 1.2 leaves only TLS 1.3.
  const isOnly13 = values["tls-min-version"] === "VersionTLS13" || (suites.length > 0 && ciphers.length === 0);
  return { ciphers: ciphers.join(":") || undefined, minVersion: isOnly13 ? "TLSv1.3" : "TLSv1.2" };
}
