// The configuration file of one nats-server, in a form that 2.9.10 and later accept. Pure: the caller writes files
// and starts processes. Live delivery, JetStream and routes listen on one private address; leaf nodes,
// websockets and MQTT stay off; monitoring only on loopback and below a secret path. Every user belongs to an account,
// so there is no anonymous access.
import { monitoringLines } from "./monitoring-path.ts";
import type { NatsUserClass, SubjectPermissions } from "./permissions.ts";
import { natsUserClasses, permissionsOf } from "./permissions.ts";

export interface NatsTlsFiles {
  readonly certificateFile: string;
  readonly keyFile: string;
  readonly caFile: string;
}

export interface NatsConfigOptions {
  /** Unique in the cluster. */
  readonly serverName: string;
  /** Private address; never 0.0.0.0. */
  readonly host: string;
  readonly clientPort: number;
  /** Serves /healthz and the like on `monitorHost`; undefined: off. */
  readonly monitorPort?: number;
  /** 127.0.0.1 when left out. */
  readonly monitorHost?: string;
  /** Undefined: a single server. Route certificates need server and client usage. */
  readonly cluster: NatsRoutes | undefined;
  /** Of this server alone; undefined: it keeps nothing. */
  readonly storeDir: string | undefined;
  /** Public NKEYs (`U…`); `system` is the account of the servers themselves. */
  readonly users: Readonly<Record<NatsUserClass | "system", string>>;
  readonly tls: NatsTlsFiles | undefined;
  /** The size limit of the file store; at least what the store asks for its capture stream (4 GiB). */
  readonly storeBytesMax?: number;
}

export type NatsRoutes = {
  readonly routePort: number;
  /** Of servers on the same address. */
  readonly routePorts?: readonly number[];
  /** Address that other machines reach it at; default: as for clients. */
  readonly host?: string;
  /** Addresses of servers with the same port. */
  readonly others?: readonly string[];
};

/** The size limit of a message: etcd's request limit of 1.5 MiB, plus headroom for keys and headers. */
export const natsPayloadBytesMax = 4 * 1024 * 1024;

/**
 * Each purge of the stream loads blocks of 8 MB, and the heap grows to a multiple of those, so a higher GOGC costs much memory.
 * GOMEMLIMIT is no way out: replays need more than any useful limit, and would slow down.
 */
export const natsEnvironment = { GOGC: "100" } as const;

const defaultStoreBytesMax = 8 * 1024 * 1024 * 1024;

/** Text for `nats-server -c <file>`. */
export function natsConfig(options: NatsConfigOptions): string {
  const { host, clientPort, serverName, storeDir, tls, monitorHost = "127.0.0.1" } = options;
  return [
    `server_name: ${quoted(serverName)}`,
    `listen: ${quoted(`${host}:${clientPort}`)}`,
    ...(options.monitorPort === undefined ? [] : monitoringLines(`${monitorHost}:${options.monitorPort}`)),
    `max_payload: ${natsPayloadBytesMax}`,
    "max_pending: 67108864",
    // A frozen subscriber slows every publisher until it is cut off.
    `write_deadline: "2s"`,
    `ping_interval: "5s"`,
    "ping_max: 2",
    "max_connections: 512",
    `lame_duck_duration: "30s"`,
    ...(tls === undefined ? [] : [tlsBlock(tls)]),
    ...(storeDir === undefined
      ? []
      : [
          `jetstream { store_dir: ${quoted(storeDir)}, max_file: ${options.storeBytesMax ?? defaultStoreBytesMax}, max_mem: 268435456 }`,
        ]),
    ...clusterBlock(options),
    ...accountsBlock(options.users, storeDir !== undefined),
    "",
  ].join("\n");
}

export function tlsBlock({ certificateFile, keyFile, caFile }: NatsTlsFiles): string {
  return `tls { cert_file: ${quoted(certificateFile)}, key_file: ${quoted(keyFile)}, ca_file: ${quoted(caFile)}, timeout: 5 }`;
}

function clusterBlock({ cluster, host: clientHost, tls }: NatsConfigOptions): string[] {
  if (cluster === undefined) return [];
  const { routePort, routePorts = [], host = clientHost, others = [] } = cluster;
  const routes = [...routePorts.map((port) => `${host}:${port}`), ...others.map((other) => `${other}:${routePort}`)];
  return [
    "cluster {",
    "  name: keelson",
    `  listen: ${quoted(`${host}:${routePort}`)}`,
    // Clients know all servers; addresses learned by gossip could only contradict that list.
    "  no_advertise: true",
    ...(tls === undefined ? [] : [`  ${tlsBlock(tls)}`]),
    "  routes: [",
    ...routes.map((address) => `    ${quoted(`nats://${address}`)}`),
    "  ]",
    "}",
  ];
}

function accountsBlock(users: NatsConfigOptions["users"], hasJetStream: boolean): string[] {
  return [
    "accounts {",
    `  SYS { users: [ { nkey: ${users.system} } ] }`,
    "  CP {",
    ...(hasJetStream ? ["    jetstream: enabled"] : []),
    "    users: [",
    ...natsUserClasses.map((user) => `      { nkey: ${users[user]}${permissionsBlock(permissionsOf(user))} }`),
    "    ]",
    "  }",
    "}",
    "system_account: SYS",
  ];
}

function permissionsBlock(permissions: SubjectPermissions | undefined): string {
  if (permissions === undefined) return "";
  return `, permissions { publish: ${rule(permissions.publish)}, subscribe: ${rule(permissions.subscribe)} }`;
}

/** An empty list would allow everything. */
function rule(subjects: readonly string[]): string {
  return subjects.length === 0 ? `{ deny: [ ">" ] }` : `{ allow: [ ${subjects.map(quoted).join(", ")} ] }`;
}

function quoted(text: string): string {
  return JSON.stringify(text);
}
