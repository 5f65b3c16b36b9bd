// Tells the operator, in `keelson status`, while the loss of the control planes would also be the loss of all backups.
import { statfs } from "node:fs/promises";
import type { BackupLocation } from "@keelson/backup";
import { AppError } from "@keelson/base";
import { backupPassphraseFile } from "../pki/shared-keys.ts";
import type { Problem } from "../problem.ts";
import { repeat } from "../repeat.ts";
import type { AgentContext, RunningTask } from "../task.ts";
import { clusterPassphrase } from "./default-schedule.ts";
import { pollMs } from "./limits.ts";
import { OwnScheduleStore } from "./schedule-store.ts";

/** The `f_type` of statfs(2), for file systems whose data are on other hosts. FUSE stands for s3fs, sshfs, GlusterFS and virtiofs. */
const remoteFileSystems: ReadonlySet<number> = new Set(
  Object.values({
    nfs: 0x6969,
    cifs: 0xff53_4d42,
    smb2: 0xfe53_4d42,
    ceph: 0x00c3_6400,
    lustre: 0x0bd0_0bd0,
    v9fs: 0x0102_1997,
    fuse: 0x6573_5546,
  }),
);

const noBackups: Problem = {
  check: "Backup",
  message: "the cluster takes no backups",
  remedy:
    "Start them with keelson backup schedule --default. If another program takes them, turn this check off:\n    keelson reconfigure --all --ignore-checks Backup",
};

export function reportBackupPlace({ files, settings }: AgentContext): RunningTask | undefined {
  if (settings.role !== "control-plane") return undefined;
  const passphraseFile = files.pki(backupPassphraseFile);
  const schedules = new OwnScheduleStore(files, settings.address);
  let isOff = false;
  const findWarnings = async (): Promise<readonly string[]> => {
    const [schedule, continuous] = await schedules.call((store) => Promise.all([store.read(), store.readContinuous()]));
    const locations = [schedule, continuous].flatMap((backup) => backup?.location ?? []);
    isOff = locations.length === 0 && clusterPassphrase(files) !== undefined;
    if ((await Promise.all(locations.map(isElsewhere))).includes(true)) return [];
    const remedy = "keelson backup schedule --to LOCATION";
    if (locations.length > 0)
      return [
        `all backups are on the cluster's own disks, and would be lost with them; send them to S3 or a network file system with ${remedy}, and keep a copy of ${passphraseFile}`,
      ];
    if (isOff) return [`no backups are scheduled; ${remedy} or --default starts them`];
    return ["no backups are scheduled yet; they start when all machines are upgraded"];
  };
  let warnings: readonly string[] = [];
  const task = repeat("find out where the backups are", async () => {
    try {
      warnings = await findWarnings();
    } catch (error) {
      // The tasks that take the backups report why their settings cannot be read.
      if (!(error instanceof AppError)) throw error;
    }
    return { againMs: pollMs, warnings };
  });
  return {
    warnings: task.warnings,
    problems: () => (isOff ? [noBackups] : []),
    stop: () => Promise.resolve(task.stop()).then(() => schedules.close()),
  };
}

async function isElsewhere(location: BackupLocation): Promise<boolean> {
  if (location.kind === "s3") return true;
  return statfs(location.path).then(
    ({ type }) => remoteFileSystems.has(type),
    () => false, // nothing has been written there
  );
}
