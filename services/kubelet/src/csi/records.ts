// Where CSI volumes are staged and published, and the `vol_data.json` files beside them. A record is written before the call that
// it describes and removed after that has been undone, so a restarted kubelet knows of everything that may be mounted. Paths are
// upstream's.
import type { CsiVolumeId } from "@keelson/api";
import { AppError, text } from "@keelson/base";
import { mountsUnder, podDirectory, podsDirectory, volumeDirectory } from "@keelson/pods";
import { makeDirectories, parentOf } from "../volumes/directories.ts";
import { Mounts } from "../volumes/mounts.ts";
import { writeRecord } from "../volumes/write-record.ts";
import { csiError, type CsiWorld } from "./world.ts";

export type VolumeRecord = {
  readonly driverName: string;
  readonly volumeHandle: string;
  /** `CsiSource.name`. */
  readonly specVolID: string;
  /** The VolumeAttachment's name; empty if the volume needs none. */
  readonly attachmentID: string;
  readonly volumeMode: "Block" | "Filesystem";
  /** Publishing has finished, including the change of ownership. */
  readonly published?: boolean;
};

/** The directory of a record, and the path that the driver is given. */
export type Location = { readonly directory: string; readonly path: string };

/** `podUid` is undefined for the record of staging. */
export type FoundRecord = { readonly record: VolumeRecord; readonly podUid: string | undefined };

const recordFile = "vol_data.json";

export class VolumeRecords {
  readonly #world: CsiWorld;
  readonly #mounts: Mounts;
  readonly #plugin: string;

  constructor(world: CsiWorld) {
    this.#world = world;
    this.#mounts = new Mounts(world);
    this.#plugin = `${world.root}/plugins/kubernetes.io/csi`;
  }

  staging({ driverName, volumeHandle, specVolID, volumeMode }: VolumeRecord): Location {
    const directory = `${this.#plugin}/${driverName}/${this.#world.sha256(volumeHandle)}`;
    const path =
      volumeMode === "Block" ? `${this.#plugin}/volumeDevices/staging/${specVolID}` : `${directory}/globalmount`;
    return { directory, path };
  }

  target({ specVolID, volumeMode }: VolumeRecord, podUid: string): Location {
    const directory = volumeDirectory(podDirectory(this.#world.root, podUid), "csi", specVolID);
    const path =
      volumeMode === "Block" ? `${this.#plugin}/volumeDevices/publish/${specVolID}/${podUid}` : `${directory}/mount`;
    return { directory, path };
  }

  /** Also creates the parent of the location's path. */
  async write({ directory, path }: Location, record: VolumeRecord): Promise<void> {
    const { files } = this.#world;
    for (const needed of [directory, parentOf(path)]) await makeDirectories(files, needed);
    await writeRecord(files, `${directory}/${recordFile}`, JSON.stringify(record));
  }

  /** Throws AppError while something is mounted there: what is below a mount is the volume's data. */
  async remove(location: Location): Promise<void> {
    const { files } = this.#world;
    if (await this.isMounted(location)) throw csiError(`the driver left ${location.path} mounted`);
    await files.remove(location.path);
    await files.remove(location.directory);
    // The directory of a block volume's targets, unless another pod has one.
    const targets = parentOf(location.path);
    if (parentOf(targets).endsWith("/volumeDevices/publish") && (await this.#list(targets)).length === 0)
      await files.remove(targets);
  }

  /** Reads the mount table, and never the path itself, which hangs if its file server does. */
  async isMounted({ path }: Location): Promise<boolean> {
    const { files, root } = this.#world;
    const real = `${await files.resolve(root)}${path.slice(root.length)}`;
    return mountsUnder(await this.#mounts.table(), real).length > 0;
  }

  async findAll(): Promise<readonly FoundRecord[]> {
    const found: FoundRecord[] = [];
    const readAll = async (parent: string, podUid: string | undefined): Promise<void> => {
      for (const name of await this.#list(parent)) {
        const record = await this.#read(`${parent}/${name}/${recordFile}`);
        if (record !== undefined) found.push({ record, podUid });
      }
    };
    for (const driver of await this.#list(this.#plugin)) await readAll(`${this.#plugin}/${driver}`, undefined);
    const pods = podsDirectory(this.#world.root);
    for (const uid of await this.#list(pods)) await readAll(`${pods}/${uid}/volumes/kubernetes.io~csi`, uid);
    return found;
  }

  async #list(directory: string): Promise<readonly string[]> {
    const { files } = this.#world;
    return (await files.look(directory))?.kind === "directory" ? await files.list(directory) : [];
  }

  /** A power cut can leave the file empty. The mounts are gone then too. */
  async #read(path: string): Promise<VolumeRecord | undefined> {
    const { files, logger } = this.#world;
    if ((await files.look(path)) === undefined) return undefined;
    try {
      const { driverName, volumeHandle, specVolID, ...rest } = JSON.parse(text(await files.read(path))) as VolumeRecord;
      if ([driverName, volumeHandle, specVolID].every((field) => typeof field === "string"))
        return { ...rest, driverName, volumeHandle, specVolID };
    } catch (error) {
      if (error instanceof AppError) throw error;
    }
    logger.log("warn", "ignoring a damaged record of a CSI volume", { path });
    return undefined;
  }
}

export function volumeIdOf({ driverName, volumeHandle }: VolumeRecord): CsiVolumeId {
  return { driver: driverName, volumeHandle };
}
