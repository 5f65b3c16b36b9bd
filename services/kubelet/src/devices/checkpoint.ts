// What the device manager keeps on disk: each pod's assignments in the pod's directory, which is removed with the pod, and the
// resources that plug-ins provide.
import { AppError, text } from "@keelson/base";
import { podDirectory, podsDirectory, type DeviceAssignment } from "@keelson/pods";
import type { FileTree, Logger } from "@keelson/ports";
import { makeDirectories, parentOf } from "../volumes/directories.ts";
import { writeRecord } from "../volumes/write-record.ts";

type World = { readonly files: FileTree; readonly logger: Logger; readonly root: string };

export type Checkpoint = {
  /** The number of devices, by resource name. */
  readonly totals: Map<string, number>;
  /** By pod UID. */
  readonly assignments: Map<string, readonly DeviceAssignment[]>;
};

const totalsPath = (root: string): string => `${root}/device-plugins/resources.json`;

export async function readCheckpoint(world: World): Promise<Checkpoint> {
  const { files, root } = world;
  const assignments = new Map<string, readonly DeviceAssignment[]>();
  const pods = podsDirectory(root);
  for (const uid of (await files.look(pods)) === undefined ? [] : await files.list(pods)) {
    const own = await readList<DeviceAssignment>(world, `${pods}/${uid}/devices.json`);
    if (own.length > 0) assignments.set(uid, own);
  }
  return { totals: new Map(await readList<[string, number]>(world, totalsPath(root))), assignments };
}

export function writeAssignments(world: World, uid: string, assignments: readonly DeviceAssignment[]): Promise<void> {
  return writeList(world, `${podDirectory(world.root, uid)}/devices.json`, assignments);
}

export function writeTotals(world: World, totals: Checkpoint["totals"]): Promise<void> {
  return writeList(world, totalsPath(world.root), [...totals]);
}

async function writeList({ files }: World, path: string, list: readonly unknown[]): Promise<void> {
  await makeDirectories(files, parentOf(path));
  await writeRecord(files, path, JSON.stringify(list));
}

/** A power cut can leave a file empty. No container is running then, so its devices are assigned again. */
async function readList<T>({ files, logger }: World, path: string): Promise<readonly T[]> {
  if ((await files.look(path)) === undefined) return [];
  try {
    const list: unknown = JSON.parse(text(await files.read(path)));
    if (Array.isArray(list)) return list as T[];
  } catch (error) {
    if (error instanceof AppError) throw error;
  }
  logger.log("warn", "ignoring a damaged device checkpoint", { path });
  return [];
}
