// `keelson backup continuous`: sets, shows and turns off the continuous backup of a cluster on machines or of a local
// one. Agents and supervisors call it with `--run` to do the shipping.
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { createNodeClock } from "@keelson/adapters/node";
import {
  type BackupManifest,
  beginBackup,
  type ContinuousSettings,
  ensureDirectory,
  listFiles,
  openRepository,
  openStorage,
  reportProgress,
  storeLogOver,
  storeTag,
  summarize,
} from "@keelson/backup";
import { formatDuration } from "@keelson/base";
import { readLocalBackupSettings, writeLocalBackupSettings } from "@keelson/local";
import { loadSettings, withScheduleStore } from "@keelson/machine";
import type { RpcChannel } from "@keelson/ports";
import { type FlagSpec, flagsHelp, type FlagValues, parseFlags } from "@keelson/process";
import { askControl, type ClusterReport, layoutOf } from "@keelson/supervisor";
import { usageError } from "../arguments.ts";
import type { Command, CommandContext } from "../command.ts";
import {
  checkLocation,
  claimsLocation,
  continuousFlags,
  newShipperId,
  runContinuousBackup,
  settingsOf,
} from "../continuous-backup.ts";
import { keepNote, ownPassphrase } from "../own-passphrase.ts";
import { asText, timelineLines } from "../render-timelines.ts";
import { withStore } from "../store-access.ts";
import { controlPlaneOf, localManifest, type Machine, manifestOf } from "./backup-source.ts";
import { dataDirFlag } from "./running.ts";

const flags = {
  ...dataDirFlag,
  ...continuousFlags,
  off: { kind: "bool", default: false, help: "turn the continuous backup off; its files are kept" },
  run: {
    kind: "bool",
    default: false,
    help: "ship in this process, with the settings on stdin; the cluster calls this",
  },
} as const satisfies FlagSpec;

/** Where the settings are kept: in a machine's store, or in a local cluster's data directory. */
type Cluster = {
  readonly dataDir: string;
  readonly machine: Machine | undefined;
  read(): Promise<ContinuousSettings | undefined>;
  write(settings: ContinuousSettings | undefined): Promise<void>;
};

/** How long the command waits for the first base snapshot, and how often it looks. */
const firstBase = { limitMs: 120_000, everyMs: 500 };
const dayMs = 24 * 3_600_000;

export const backupContinuousCommand: Command = {
  name: "backup continuous",
  summary: "set, show or turn off the continuous backup",
  help: `keelson backup continuous --to LOCATION: copy every change to a directory or to S3 within a second, encrypted, so that keelson restore
can go to any moment. It replaces earlier settings, and needs a running cluster. On machines, run it on any control plane.
Without flags it shows the settings and what can be restored.

${flagsHelp(flags)}`,
  flags,
  run: async (argv, context) => {
    const parsed = parseFlags(flags, { argv });
    if (!parsed.ok) throw usageError(...parsed.problems);
    const { values } = parsed;
    if (parsed.positional.length > 0) throw usageError("specify the location with --to");
    const given = [...parsed.given].filter((name) => name !== "data-dir");
    if ((values.off || values.run) && given.length > 1) throw usageError("--off and --run take no other flags");
    const cluster = clusterIn(resolve(values["data-dir"]));
    if (values.run) await ship(cluster, context);
    else if (values.off) {
      await cluster.write(undefined);
      context.out("the continuous backup is off; its files are kept\n");
    } else if (given.length === 0) context.out(await show(cluster));
    else await set(cluster, values, context);
    return 0;
  },
};

function clusterIn(dataDir: string): Cluster {
  const machine = controlPlaneOf(dataDir);
  if (machine === undefined) {
    if (!existsSync(layoutOf(dataDir).clusterFile)) throw usageError(`${dataDir} holds no cluster; see --data-dir`);
    return {
      dataDir,
      machine,
      read: async () => readLocalBackupSettings(dataDir),
      write: async (settings) => writeLocalBackupSettings(dataDir, settings),
    };
  }
  const { files, settings: own } = machine;
  return {
    dataDir,
    machine,
    read: () => withScheduleStore(files, own.address, (store) => store.readContinuous()),
    write: (settings) => withScheduleStore(files, own.address, (store) => store.writeContinuous(settings)),
  };
}

/** A machine's report names its own member alone, which tells the shipper whether it is beside the leader. */
async function withMembers<T>(
  { dataDir }: Cluster,
  use: (members: readonly RpcChannel[], any: RpcChannel) => Promise<T>,
): Promise<T> {
  const { store } = (await askControl(layoutOf(dataDir).controlSocket, "GET", "/cluster")) as ClusterReport;
  return withStore({ endpoints: store.endpoints, cacert: store.ca, cert: store.cert, key: store.key }, use);
}

async function set(cluster: Cluster, values: FlagValues<typeof flags>, context: CommandContext): Promise<void> {
  const settings = settingsOf(values, context.env, () => {
    const own = ownPassphrase(cluster.dataDir);
    if (own !== undefined) context.err(keepNote(own));
    return own?.passphrase;
  });
  const { location } = settings;
  const { clusterId, currentRevision } = await withMembers(cluster, async (_, channel) => {
    const log = storeLogOver([channel]);
    const manifest = (): Promise<BackupManifest> => currentManifest(cluster, channel);
    const isTakeover = claimsLocation(values);
    const warn = (text: string): void => context.err(`warning: ${text}\n`);
    await manifest();
    for (const warning of await checkLocation(settings, log, isTakeover)) warn(warning);
    await beginBackup({
      repository: openRepository(settings),
      keepMs: settings.keepMs,
      clock: createNodeClock(),
      id: newShipperId(),
      log,
      manifest,
      isTakeover,
      onNotice: warn,
    });
    return log.read({ linearizable: true });
  });
  await cluster.write(settings);
  context.out(`${describe(settings, cluster)}\n`);
  if (location.kind === "s3" && location.access.sessionToken !== undefined)
    context.err("warning: the backup stops once AWS_SESSION_TOKEN expires; it needs a long-lived access key\n");
  const storage = openStorage(location);
  for (const endMs = performance.now() + firstBase.limitMs; performance.now() < endMs; await sleep(firstBase.everyMs)) {
    const own = summarize(await listFiles(storage)).findLast(({ store }) => store === storeTag(clusterId));
    if (own?.ranges.some(({ to }) => to.revision >= currentRevision) === true)
      return context.out(asText(timelineLines(own)));
  }
  context.err("warning: nothing can be restored until the first base snapshot is written; see keelson status\n");
}

async function currentManifest({ dataDir, machine }: Cluster, channel: RpcChannel): Promise<BackupManifest> {
  if (machine === undefined) return localManifest(dataDir, channel);
  return manifestOf({ ...machine, settings: loadSettings(machine.files.settings) }, channel);
}

async function show(cluster: Cluster): Promise<string> {
  const settings = await cluster.read();
  if (settings === undefined)
    return "there is no continuous backup; keelson backup continuous --to LOCATION starts one\n";
  const timelines = summarize(await listFiles(openStorage(settings.location)));
  return asText([
    describe(settings, cluster),
    ...(timelines.length > 0 ? timelines.flatMap(timelineLines) : ["it has no files"]),
  ]);
}

function describe({ location, keepMs }: ContinuousSettings, { machine }: Cluster): string {
  const onDisk = machine === undefined ? "" : " on each control plane";
  const where = location.kind === "s3" ? ` at ${location.access.endpoint}` : onDisk;
  const keep = keepMs % dayMs === 0 ? `${keepMs / dayMs}d` : formatDuration(keepMs);
  return `continuous backup to ${openStorage(location).locate("")}${where}, keeping ${keep}; encrypted, with the cluster's keys`;
}

/** Ends with its parent, which holds the other end of stdin. A further line on stdin says that the backup is off. */
async function ship(cluster: Cluster, context: CommandContext): Promise<void> {
  const lines = createInterface(process.stdin)[Symbol.asyncIterator]();
  const first = await lines.next();
  if (first.done === true) throw usageError("--run is for the cluster's own use, and reads its settings from stdin");
  const settings = JSON.parse(first.value) as ContinuousSettings;
  const { machine } = cluster;
  ensureDirectory(settings.location);
  await withMembers(cluster, async (members, channel) => {
    const log = storeLogOver(members);
    let isOff = false;
    await runContinuousBackup(settings, {
      log,
      ended: lines.next().then(({ done }) => (isOff = done !== true)),
      manifest: () => currentManifest(cluster, channel),
      mayStandBy: machine !== undefined && settings.location.kind === "s3",
      // A control plane that joins later has an empty directory of its own.
      expectsFiles: machine === undefined || settings.location.kind === "s3",
      onStatus: (status) => context.out(`${JSON.stringify(status)}\n`),
    });
    if (isOff) await reportProgress(members, { revision: 0, lagMs: 0, isOff });
  });
}
