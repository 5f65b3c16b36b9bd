// A log store: a NATS server with JetStream that holds container logs. It shares no process, connection or quorum with
// the event log, so a flood of logs cannot delay an event. Only API servers connect to it.
import type { ProcessSpec } from "@keelson/supervisor";
import type { Instance } from "../instance.ts";
import { environment, type Flags } from "../own-process.ts";
import { natsPayloadBytesMax, type NatsTlsFiles, tlsBlock } from "./config.ts";
import { monitoringEnvironment, monitoringLines, monitoringProbe } from "./monitoring-path.ts";

export type LogStoreConfigOptions = {
  /** `host:port`, for clients and for monitoring. */
  readonly address: string;
  readonly monitorAddress: string;
  readonly storeDir: string;
  /** The public NKEY of the API servers. */
  readonly user: string;
  readonly tls: NatsTlsFiles;
};

export type LogStoreAccess = {
  readonly servers: readonly string[];
  readonly serversFile?: string;
  readonly caFile: string;
  readonly seedFile: string;
};

/** The largest `--log-store-max-size`. The stream's own limit is what bounds the disk. */
const storeBytesMax = 2 ** 40;

/** Text for `nats-server -c <file>`. */
export function logStoreConfig({ address, monitorAddress, storeDir, user, tls }: LogStoreConfigOptions): string {
  return [
    "server_name: log-store",
    `listen: ${JSON.stringify(address)}`,
    ...monitoringLines(monitorAddress),
    `max_payload: ${natsPayloadBytesMax}`,
    "max_connections: 64",
    tlsBlock(tls),
    `jetstream { store_dir: ${JSON.stringify(storeDir)}, max_file: ${storeBytesMax}, max_mem: 1048576 }`,
    `authorization { users: [ { nkey: ${user} } ] }`,
    "",
  ].join("\n");
}

export function logStoreSpec(
  { name, home, health }: Instance,
  options: { readonly binary: string; readonly configFile: string; readonly address: string },
): ProcessSpec {
  return {
    name,
    kind: "log-store",
    stage: 0,
    command: options.binary,
    args: ["-c", options.configFile],
    // One core at most, whatever is written or searched. The heap is mostly buffers, which are cheap to collect often.
    env: { ...environment(home), ...monitoringEnvironment, GOMAXPROCS: "1", GOGC: "25" },
    address: options.address,
    logFile: home.layout.log(name),
    probe: monitoringProbe(health, "/healthz?js-enabled-only=true"),
    metricsPort: undefined,
  };
}

export function logStoreFlags(access: LogStoreAccess | undefined): Flags {
  return {
    "log-store-servers": access?.servers,
    "log-store-servers-file": access?.serversFile,
    "log-store-ca-file": access?.caFile,
    "log-store-nkey-seed-file": access?.seedFile,
  };
}
