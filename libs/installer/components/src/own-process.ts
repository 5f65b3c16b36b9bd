// How one of our own services is started: the Node binary, its flags, its environment and its readiness probe.
import { delimiter, join } from "node:path";
import { fileURLToPath } from "node:url";
import { type MemorySettings, memorySettingsOfService, supervisedHeapFlag } from "@keelson/adapters/memory";
import {
  compileCache,
  type Layout,
  ownerVariable,
  ownModulesFlag,
  type ProcessSpec,
  sourceEnding,
} from "@keelson/supervisor";

const servicesDirectory = fileURLToPath(new URL("../../../../services", import.meta.url));

/** The data directory that owns the process, and where its log goes. */
export type ProcessHome = {
  readonly layout: Pick<Layout, "dataDir" | "log"> & Partial<Pick<Layout, "processesFile">>;
  readonly otlpEndpoint: string | undefined;
};

export type OwnProcess = Omit<ProcessSpec, "command" | "args" | "env" | "logFile" | "probe" | "metricsPort"> & {
  /** Folder under services/. */
  readonly service: string;
  readonly flags: readonly string[];
  /** Serves /readyz and /metrics. */
  readonly healthPort: number;
  /** A command that runs it in the namespaces of a node. */
  readonly prefix?: readonly string[];
  /** Default: those of the service. */
  readonly memory?: MemorySettings;
  /** Further flags for Node.js. */
  readonly nodeFlags?: readonly string[];
  /** The service has its own flag for it (the store's --listen-metrics-urls). */
  readonly ownHealth?: boolean;
};

export function ownProcess(input: ProcessHome, process_: OwnProcess): ProcessSpec {
  const { service, flags, healthPort, ownHealth, prefix = [], nodeFlags = [], memory: chosen, ...rest } = process_;
  const memory = chosen ?? memorySettingsOfService(service);
  const host = rest.host ?? "127.0.0.1";
  const [command, ...words] = [...prefix, process.execPath];
  const clusterName = process.env["OTEL_SERVICE_NAME"]?.trim() ?? "";
  return {
    ...rest,
    command,
    args: [
      ...words,
      supervisedHeapFlag,
      ...memory.nodeFlags,
      ...nodeFlags,
      ownModulesFlag,
      join(servicesDirectory, service, "src", `main${sourceEnding}`),
      ...flags,
      `--instance-name=${rest.name}`,
      ...(ownHealth === true ? [] : [`--health-address=${host}:${healthPort}`]),
    ],
    env: {
      ...environment(input),
      NODE_COMPILE_CACHE: compileCache,
      ...memory.env,
      ...(input.otlpEndpoint === undefined ? {} : { OTEL_EXPORTER_OTLP_ENDPOINT: input.otlpEndpoint }),
      // With the inherited name, all components would be one service.
      ...(clusterName === "" ? {} : { OTEL_SERVICE_NAME: `${clusterName}-${service}` }),
    },
    logFile: input.layout.log(rest.name),
    probe: { kind: "http", host, port: healthPort, path: "/readyz" },
    metricsPort: healthPort,
  };
}

export function environment(input: Pick<ProcessHome, "layout">): Record<string, string> {
  return {
    [ownerVariable]: input.layout.dataDir,
    // Debian installs programs that nodes need in directories that are not on every user's PATH.
    PATH: [process.env["PATH"] ?? "", "/usr/local/sbin", "/usr/sbin", "/sbin"].join(delimiter),
  };
}

/** By flag name. A list is joined with commas; a flag that is undefined or an empty list is left out. */
export type Flags = Readonly<Record<string, string | number | boolean | readonly string[] | undefined>>;

export function render(flags: Flags): string[] {
  return Object.entries(flags).flatMap(([name, value]) => {
    if (typeof value === "object") return value.length === 0 ? [] : [`--${name}=${value.join(",")}`];
    return value === undefined ? [] : [`--${name}=${value}`];
  });
}
