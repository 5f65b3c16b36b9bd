// The API server's flags for the log store.
import { parseQuantity, quantityValue } from "@keelson/api";
import type { FlagSpec, FlagValues } from "@keelson/process";

export const logStoreFlags = {
  "log-store-servers": { kind: "list", default: [], help: "NATS servers that store container logs, each on its own" },
  "log-store-servers-file": {
    kind: "string",
    default: undefined,
    help: "file with more such servers, one per line; changes take effect without a restart",
  },
  "log-store-ca-file": { kind: "string", default: undefined, help: "CA that verifies the log stores' certificates" },
  "log-store-nkey-seed-file": { kind: "string", default: undefined, help: "NKEY seed for the log stores" },
  "log-store-max-age": { kind: "duration", default: 86_400_000, help: "how long container logs are kept" },
  "log-store-max-size": {
    kind: "string",
    default: "1Gi",
    help: "size at which a log store discards its oldest container logs",
  },
} as const satisfies FlagSpec;

export type LogStoreConfig = {
  readonly servers: readonly string[];
  readonly serversFile: string | undefined;
  readonly caFile: string | undefined;
  readonly seedFile: string | undefined;
  readonly ageMsMax: number;
  readonly bytesMax: number;
};

export function logStoreOf(values: FlagValues<typeof logStoreFlags>, problems: string[]): LogStoreConfig {
  const size = parseQuantity(values["log-store-max-size"]);
  const bytesMax = size === undefined ? 0 : quantityValue(size);
  if (bytesMax < 2 ** 24 || bytesMax > 2 ** 40) problems.push("--log-store-max-size must be from 16Mi to 1Ti");
  const ageMsMax = values["log-store-max-age"];
  if (ageMsMax < 1_000 || ageMsMax > 8760 * 3_600_000) problems.push("--log-store-max-age must be from 1s to 8760h");
  return {
    servers: values["log-store-servers"],
    serversFile: values["log-store-servers-file"],
    caFile: values["log-store-ca-file"],
    seedFile: values["log-store-nkey-seed-file"],
    ageMsMax,
    bytesMax,
  };
}
