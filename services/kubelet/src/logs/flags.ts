// The kubelet's flags for shipping container logs.
import { parseQuantity, quantityValue } from "@keelson/api";
import type { FlagSpec, FlagValues } from "@keelson/process";

export const logShippingFlags = {
  "ship-container-logs": { kind: "bool", default: false, help: "send container logs to the cluster's log store" },
  "container-log-rate-limit": {
    kind: "string",
    default: "1Mi",
    help: "bytes of log per second that are shipped for one pod, averaged over 10 s; 0 for no limit",
  },
  "container-log-otlp-endpoint": {
    kind: "string",
    default: undefined,
    help: "also export container logs to this OTLP/HTTP base URL",
  },
} as const satisfies FlagSpec;

export type LogShippingConfig = {
  readonly toStore: boolean;
  readonly podBytesPerSecond: number;
  /** `path` has no trailing slash. */
  readonly otlp: { readonly origin: string; readonly path: string } | undefined;
};

export function logShippingOf(values: FlagValues<typeof logShippingFlags>, problems: string[]): LogShippingConfig {
  const rate = parseQuantity(values["container-log-rate-limit"]);
  const podBytesPerSecond = rate === undefined ? -1 : quantityValue(rate);
  if (podBytesPerSecond < 0) problems.push("--container-log-rate-limit must be a size such as 1Mi");
  const endpoint = values["container-log-otlp-endpoint"];
  const [, origin, path = ""] = /^(https?:\/\/[^/?#@\s]+)(\/[^?#\s]*?)??\/?$/.exec(endpoint ?? "") ?? [];
  if (endpoint !== undefined && origin === undefined)
    problems.push("--container-log-otlp-endpoint must be an http or https URL without credentials or a query");
  const otlp = origin === undefined ? undefined : { origin, path };
  return { toStore: values["ship-container-logs"], podBytesPerSecond, otlp };
}
