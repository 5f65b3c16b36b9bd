// `keelson backup schedule`: sets, shows and disables the cluster's backup schedule. Agents call it with `--run-now` to
// take a scheduled backup.
import { randomUUID } from "node:crypto";
import {
  applyRetention,
  backupSourceFlags,
  bucketWarnings,
  ensureDirectory,
  formatName,
  nextName,
  openStorage,
  parseLocation,
  probeStorage,
  readPassphrase,
  saveBackup,
} from "@keelson/backup";
import { AppError, formatDuration, messageOf } from "@keelson/base";
import { backupEveryMsMin, type RunRecord, type BackupSchedule, withScheduleStore } from "@keelson/machine";
import { makeRoom, sharedDisk } from "@keelson/machine/backup";
import { type FlagSpec, flagsHelp, type FlagValues, parseFlags } from "@keelson/process";
import { usageError } from "../arguments.ts";
import type { Command, CommandContext } from "../command.ts";
import { keepNote, ownPassphrase } from "../own-passphrase.ts";
import {
  controlPlaneOf,
  type Machine,
  noPassphraseYet,
  plainFlag,
  plainNote,
  withBackupSource,
} from "./backup-source.ts";
import { dataDirFlag } from "./running.ts";

const flags = {
  ...dataDirFlag,
  ...backupSourceFlags,
  to: { kind: "string", default: undefined, help: "a directory on each control plane, or s3://BUCKET/PREFIX" },
  every: { kind: "duration", default: 6 * 3_600_000, help: "time between backups, at least 1m" },
  keep: { kind: "int", default: 14, min: 1, help: "number of scheduled backups to keep" },
  ...plainFlag,
  default: { kind: "bool", default: false, help: "return to the default schedule" },
  off: { kind: "bool", default: false, help: "disable the schedule, also the default one; existing backups are kept" },
  "run-now": {
    kind: "bool",
    default: false,
    help: "take a scheduled backup on this machine now, and apply the retention",
  },
} as const satisfies FlagSpec;

const noSchedule = "no backups are scheduled; keelson backup schedule --to LOCATION or --default starts them";

export const backupScheduleCommand: Command = {
  name: "backup schedule",
  summary: "set, show or disable the backup schedule",
  help: `keelson backup schedule --to LOCATION: set the cluster's backup schedule, replacing any existing one. Run it on any control-plane
machine. With S3, one machine takes the backup in each interval; with a directory, every control-plane machine does.
By default, each of them saves an encrypted backup to its own disk twice a day. Without flags it shows the schedule and the last result.

${flagsHelp(flags)}`,
  flags,
  run: async (argv, context) => {
    const parsed = parseFlags(flags, { argv });
    if (!parsed.ok) throw usageError(...parsed.problems);
    const { values } = parsed;
    if (parsed.positional.length > 0) throw usageError("specify the location with --to");
    const given = [...parsed.given].filter((name) => name !== "data-dir");
    if ((values.off || values.default || values["run-now"]) && given.length > 1)
      throw usageError("--off, --default and --run-now take no other flags");
    const machine = controlPlaneOf(values["data-dir"]);
    if (machine === undefined)
      throw usageError(
        "a schedule needs a machine set up by keelson init or join; for a local cluster, use keelson backup continuous, or run keelson backup from cron",
      );
    if (values.off) {
      await withScheduleStore(machine.files, machine.settings.address, (store) => store.write("off"));
      context.out("no backups are scheduled; existing backups are kept\n");
    } else if (values.default) {
      if (ownPassphrase(machine.files.layout.dataDir) === undefined) throw noPassphraseYet();
      await withScheduleStore(machine.files, machine.settings.address, (store) => store.write("default"));
      context.out(await show(machine));
    } else if (values["run-now"]) context.out(`${await runNow(machine)}\n`);
    else if (given.length === 0) context.out(await show(machine));
    else await set(machine, values, context);
    return 0;
  },
};

async function set(machine: Machine, values: FlagValues<typeof flags>, context: CommandContext): Promise<void> {
  const { files, settings } = machine;
  if (values.to === undefined) throw usageError("specify the location with --to; a schedule is always set as a whole");
  if (values.every < backupEveryMsMin) throw usageError("--every must be at least 1m, such as 6h");
  const location = parseLocation(values.to, values, context.env);
  if (values.plain && values["passphrase-file"] !== undefined) throw usageError("--plain takes no passphrase");
  const given = values.plain ? undefined : readPassphrase(values["passphrase-file"], context.env);
  const own = values.plain || given !== undefined ? undefined : ownPassphrase(files.layout.dataDir);
  const passphrase = given ?? own?.passphrase;
  if (passphrase === undefined && !values.plain) throw noPassphraseYet();
  const schedule: BackupSchedule = {
    id: randomUUID(),
    everyMs: values.every,
    keep: values.keep,
    location,
    ...(passphrase === undefined ? { isPlain: true } : { passphrase }),
  };
  ensureDirectory(location);
  await probeStorage(openStorage(location));
  for (const warning of await bucketWarnings(location, schedule.keep * schedule.everyMs))
    context.err(`warning: ${warning}\n`);
  await withScheduleStore(files, settings.address, (store) => store.write(schedule));
  context.out(`${describe(schedule)}\nthe first backup starts now; keelson backup schedule shows the result\n`);
  if (own !== undefined) context.err(keepNote(own));
  if (values.plain) context.err(plainNote({ dataDir: files.layout.dataDir, machine }));
  if (location.kind === "s3" && location.access.sessionToken !== undefined)
    context.err("warning: backups fail once AWS_SESSION_TOKEN expires; a schedule needs a long-lived access key\n");
}

function show({ files, settings }: Machine): Promise<string> {
  return withScheduleStore(files, settings.address, async (store) => {
    const schedule = await store.read();
    if (schedule === undefined) return `${noSchedule}\n`;
    const runs = (await store.listRuns(schedule)).flatMap(describeRun);
    const warnings = schedule.warning === undefined ? [] : [`warning: ${schedule.warning}`];
    return `${[describe(schedule), ...(runs.length > 0 ? runs : ["no backup has run yet"]), ...warnings].join("\n")}\n`;
  });
}

async function runNow({ files, settings }: Machine): Promise<string> {
  // The read is linearizable, so the snapshot from the same member has everything that was committed before it.
  const schedule = await withScheduleStore(files, settings.address, (store) => store.read());
  if (schedule === undefined) throw usageError(noSchedule);
  const { location, keep, passphrase, isDefault = false } = schedule;
  ensureDirectory(location);
  return withBackupSource(files.layout.dataDir, async (source) => {
    const storage = openStorage(location, source.signal);
    const name = await nextName(storage, await source.origin("scheduled"), passphrase !== undefined);
    const contents = await source.contents(passphrase);
    const disk = location.kind === "local" ? sharedDisk(location.path, files.layout.data("store")) : undefined;
    if (disk !== undefined)
      await makeRoom(storage, { bytes: contents.bytes, disk, replacesThoseOf: isDefault ? settings.name : undefined });
    const bytes = await saveBackup(storage, formatName(name), contents);
    const saved = `saved ${storage.locate(formatName(name))}: ${bytes} bytes`;
    try {
      await applyRetention(storage, name, { keep, isPerMachine: location.kind === "local" });
    } catch (error) {
      throw new AppError("backup.retention-failed", `${saved}, but ${messageOf(error)}`, { cause: error });
    }
    return saved;
  });
}

function describe({ everyMs, keep, location, passphrase, isDefault = false }: BackupSchedule): string {
  const where = location.kind === "s3" ? `at ${location.access.endpoint}` : "on each control plane";
  const form = passphrase === undefined ? "not encrypted, without keys" : "encrypted, with the cluster's keys";
  return `${isDefault ? "the default schedule: " : ""}every ${formatDuration(everyMs)} to ${openStorage(location).locate("")} ${where}, keeping ${keep}; ${form}`;
}

function describeRun({ claimedBy, last }: RunRecord): readonly string[] {
  const running = claimedBy === undefined ? [] : [`${claimedBy} is taking a backup`];
  if (last === undefined) return running;
  const time = new Date(last.endedAtMs).toISOString();
  return [`${time} on ${last.machine}: ${last.ok ? "" : "FAILED: "}${last.message}`, ...running];
}
