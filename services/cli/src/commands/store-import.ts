// `keelson store import`: makes a member's data directory from a running etcd, and keeps it current until the switch.
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { createNodeClock, createNodeDisk, createNodeEntropy } from "@keelson/adapters/node";
import {
  createGrpcClient,
  createGrpcServer,
  createNodeSecrets,
  lockDirectory,
  openLmdbStorage,
  readTextFile,
  useNativeCrc32c,
} from "@keelson/adapters/store";
import { createNodeTelemetry } from "@keelson/adapters/telemetry";
import { type FlagSpec, flagsHelp, type FlagValues, LiveTls, parseFlags, usualTls } from "@keelson/process";
import { type ImportOptions, parseInitialCluster, parseUrls, runImport } from "@keelson/service-store";
import { firstIdentity, identityFile } from "@keelson/service-store/member";
import { usageError } from "../arguments.ts";
import type { Command } from "../command.ts";
import { checkV2Keys } from "../etcd-v2-keys.ts";
import { claimNewDirectories } from "../new-member-directories.ts";
import { connectToStore, parseCredentials, storeTlsFlags } from "../store-access.ts";
import { exitOnSignal } from "../with-backup.ts";
import { describeImport } from "./store-import-switch.ts";

const flags = {
  endpoints: { kind: "list", default: [], help: "client URLs of etcd's members" },
  ...storeTlsFlags,
  cacert: { kind: "string", default: undefined, help: "CA of etcd (PEM)" },
  user: {
    kind: "string",
    default: undefined,
    help: "name:password of a user of etcd with the role root, if authentication is enabled; or set ETCDCTL_USER",
  },
  name: { kind: "string", default: "default", help: "name of this member" },
  "data-dir": { kind: "string", default: undefined, help: "data directory, new or empty (default <name>.etcd)" },
  "wal-dir": {
    kind: "string",
    default: undefined,
    help: "the store's --wal-dir, new or empty (default <data-dir>/wal)",
  },
  "initial-cluster": { kind: "list", default: [], help: "all members of the new cluster as name=peerURL,..." },
  "initial-cluster-token": {
    kind: "string",
    default: "etcd-cluster",
    help: "cluster token, which distinguishes clusters with the same peer URLs",
  },
  "initial-advertise-peer-urls": {
    kind: "list",
    default: [],
    help: "peer URLs of this member (default: its URLs in --initial-cluster)",
  },
  "listen-peer-urls": { kind: "list", default: [], help: "URLs to listen on for the switch (default: the peer URLs)" },
  "peer-cert-file": { kind: "string", default: undefined, help: "certificate for https peer URLs (PEM)" },
  "peer-key-file": { kind: "string", default: undefined, help: "private key of --peer-cert-file" },
  "peer-trusted-ca-file": {
    kind: "string",
    default: undefined,
    help: "CA of the other members, and of the clients that may switch",
  },
} as const satisfies FlagSpec;

type Values = FlagValues<typeof flags>;

export const storeImportCommand: Command = {
  name: "store import",
  summary: "copy a running etcd into a member's data directory",
  help: `keelson store import --endpoints URLS --name NAME --initial-cluster MEMBERS: load a snapshot of a running etcd, follow its
changes with the same revisions, and compare both sides. It only reads from etcd. Run it for each member of the new cluster.
It ends after keelson store import switch; then start keelson-store with the same name, directories, members and token.

${flagsHelp(flags)}`,
  flags,
  run: async (argv, context) => {
    const parsed = parseFlags(flags, { argv, env: {} });
    if (!parsed.ok) throw usageError(...parsed.problems);
    const { values, positional } = parsed;
    if (positional.length > 0)
      throw usageError(`unexpected argument: ${positional.join(" ")}; name etcd with --endpoints`);
    const member = memberOf(values);
    const user = values.user ?? context.env["ETCDCTL_USER"];
    const etcd = connectToStore({ ...values, credentials: user === undefined ? undefined : parseCredentials(user) });
    const dataDir = resolve(values["data-dir"] ?? `${values.name}.etcd`);
    const walDir = values["wal-dir"] ? resolve(values["wal-dir"]) : undefined;
    await createDirectories({ dataDir, walDir });
    await importOnNode({
      ...member,
      etcd,
      dataDir,
      walDir,
      checkV2Keys: () => checkV2Keys(values),
      onPhase: (status) => context.out(`${describeImport(status)}\n`),
      onWarning: (text) => context.problem(`warning: ${text}`),
    });
    return 0;
  },
};

function memberOf(values: Values): Omit<ImportOptions, "etcd" | "dataDir" | "onPhase" | "onWarning"> {
  const { name, "initial-advertise-peer-urls": advertised, "listen-peer-urls": listened } = values;
  const problems = values.endpoints.length === 0 ? ["specify etcd with --endpoints"] : [];
  const initialCluster = parseInitialCluster(values["initial-cluster"], problems);
  const advertisePeerUrls = initialCluster.find((entry) => entry.name === name)?.peerUrls ?? [];
  if (advertisePeerUrls.length === 0) problems.push(`--initial-cluster must name this member, ${name}`);
  else if (advertised.length > 0 && advertised.toSorted().join() !== advertisePeerUrls.toSorted().join())
    problems.push(`--initial-cluster must name ${name} with the URLs of --initial-advertise-peer-urls`);
  const listenUrls = parseUrls("listen-peer-urls", listened.length > 0 ? listened : advertisePeerUrls, problems);
  const allUrls = initialCluster.flatMap(({ peerUrls }) => parseUrls("initial-cluster", peerUrls, problems));
  const isSecure = [...listenUrls, ...allUrls].some(({ secure }) => secure);
  const { "peer-cert-file": certFile, "peer-key-file": keyFile, "peer-trusted-ca-file": caFile } = values;
  if ([certFile, keyFile, caFile].some((file) => (file !== undefined) !== isSecure))
    problems.push("https peer URLs, --peer-cert-file, --peer-key-file and --peer-trusted-ca-file go together");
  if (problems.length > 0) throw usageError(...problems);
  const peerTls =
    certFile === undefined || keyFile === undefined
      ? undefined
      : new LiveTls({ ...usualTls, certFile, keyFile, caFile, requireClientCertificate: true }, readTextFile);
  const identity = firstIdentity({ name, initialCluster, advertisePeerUrls, token: values["initial-cluster-token"] });
  return { name, identity, initialCluster, listenUrls, peerTls };
}

/** What the import has written is removed again if the process ends before the switch. */
async function createDirectories(directories: Pick<ImportOptions, "dataDir" | "walDir">): Promise<void> {
  const discard = claimNewDirectories(directories);
  await lockDirectory(directories.dataDir);
  exitOnSignal();
  process.once("exit", () => {
    if (!existsSync(join(directories.dataDir, identityFile))) discard();
  });
}

/** Runs an import with the Node.js adapters. */
export async function importOnNode(options: ImportOptions): Promise<void> {
  useNativeCrc32c();
  const telemetry = await createNodeTelemetry({
    service: "keelson",
    instance: "import",
    level: "warn",
    otlpEndpoint: undefined,
  });
  const world = {
    telemetry,
    clock: createNodeClock(),
    disk: createNodeDisk(),
    entropy: createNodeEntropy(),
    secrets: createNodeSecrets(),
    rpcClient: createGrpcClient(),
    rpcServer: createGrpcServer({ logger: telemetry.logger }),
    openStorage: (directory: string) => openLmdbStorage({ directory }),
  };
  await runImport(world, options).finally(() => telemetry.shutdown());
}
