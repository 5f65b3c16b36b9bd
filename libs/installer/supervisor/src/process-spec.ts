// One supervised process as data: how it is started, and its readiness probe.

export type ProcessKind =
  | "nats"
  | "log-store"
  | "store"
  | "apiserver"
  | "scheduler"
  | "controller-manager"
  | "cloud-controller-manager"
  | "runtime"
  | "network"
  | "proxy"
  | "dns"
  | "ingress"
  | "metrics-database"
  | "relay"
  | "relay-nats"
  | "node";

/** Where no host is given, loopback is meant. */
export type Probe =
  | {
      readonly kind: "http";
      readonly host?: string;
      readonly port: number;
      readonly path: string;
      readonly authorization?: string;
    }
  | { readonly kind: "tcp"; readonly port: number }
  | { readonly kind: "socket"; readonly path: string };

export type CommandLine = { readonly command: string; readonly args: readonly string[] };

export type ProcessSpec = {
  readonly name: string;
  readonly kind: ProcessKind;
  readonly command: string;
  readonly args: readonly string[];
  /** Brings `args` up to date at each start. */
  readonly argsAtStart?: (args: readonly string[]) => readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** Texts by path, written before each start. */
  readonly configFiles?: Readonly<Record<string, string>>;
  /** Where it serves, for display: host:port or a URL. */
  readonly address: string;
  readonly logFile: string;
  readonly probe: Probe;
  /** For an API server: it is the load balancer's only backend, so no traffic depends on its probe. */
  readonly isOnlyBackend?: boolean;
  /** Prometheus text, where the process has any. */
  readonly metricsPort: number | undefined;
  /** The Authorization header that its metrics need. */
  readonly metricsAuthorization?: string;
  /** Address that its ports are on; default: loopback. */
  readonly host?: string;
  /** Post-start commands: run in order after each start, once the probe passes. The process is ready when they have succeeded. */
  readonly postStart?: readonly CommandLine[];
  /** Name of the node that it belongs to. */
  readonly node?: string;
  /** Processes that must be ready before it starts at all. */
  readonly after?: readonly string[];
  /** Files that must exist before it starts at all, such as credentials that another process requests. */
  readonly requiredFiles?: readonly string[];
  /** Each start waits until this returns true. */
  readonly mayStart?: () => boolean;
  /** It is started only by name, and is not listed while it is stopped. */
  readonly isOnDemand?: boolean;
  /** It is stopped before all others, since it may need them for this long after SIGTERM. */
  readonly drainMs?: number;
  /** Lower stages are started first, without waiting for them to be ready, and stopped last. */
  readonly stage: number;
};

export type ProcessState = {
  readonly name: string;
  readonly kind: ProcessKind;
  /** Name of the node that it belongs to. */
  readonly node?: string | undefined;
  readonly pid: number | undefined;
  readonly address: string;
  readonly logFile: string;
  /** In systemd's journal, where its output goes there and not to the file. */
  readonly journalTag?: string | undefined;
  readonly alive: boolean;
  readonly ready: boolean;
  /** Asked for by `keelson stop`: not restarted. */
  readonly stopped: boolean;
  readonly paused: boolean;
  readonly restarts: number;
  /** Why the last run ended, while it is not alive. */
  readonly lastExit: string | undefined;
  /** Why it last exited, if it has done so several times without staying ready in between. */
  readonly crashLoop?: string | undefined;
};
