// The steps that bring one CSI volume into pods and out again: wait for its attachment, stage, publish; unpublish, unstage.
// `VolumeWorker` calls them one at a time. All of them can be repeated, and throw AppError or RpcError.
import { csiVolumeName, resources, volumeAttachmentName, type CSIDriverSpec } from "@keelson/api";
import { lifecycleProblem, takesFsGroup } from "@keelson/pods";
import { RpcError, rpcStatus } from "@keelson/ports";
import { csi } from "@keelson/wire/external";
import { failureText } from "../plugins/plugin-registry.ts";
import { makeDirectories } from "../volumes/directories.ts";
import { applyFsGroup } from "../volumes/ownership.ts";
import type { CsiDrivers } from "./drivers.ts";
import { expandIfPending } from "./expansion.ts";
import { publishVolume, stageVolume, type Call, type Use } from "./node-calls.ts";
import type { Location, VolumeRecord, VolumeRecords } from "./records.ts";
import type { VolumesInUse } from "./volumes-in-use.ts";
import { csiError, objectIfFound, type CsiWorld } from "./world.ts";

export type MounterWorld = CsiWorld & {
  readonly drivers: CsiDrivers;
  readonly records: VolumeRecords;
  readonly inUse: VolumesInUse;
};

/** After these, a call may have had its effect or may still be running. */
const uncertainStatuses: ReadonlySet<number> = new Set([
  rpcStatus.canceled,
  rpcStatus.deadlineExceeded,
  rpcStatus.unavailable,
  rpcStatus.resourceExhausted,
  rpcStatus.aborted,
]);

export class VolumeMounter {
  readonly #world: MounterWorld;
  /** The records on disk: by pod UID, and under undefined that of staging. */
  readonly #records = new Map<string | undefined, VolumeRecord>();
  /** Whether this process has seen staging succeed. */
  #isStaged = false;
  /** Whether the volume belongs in the Node's `volumesInUse`. */
  isInUse = false;

  constructor(world: MounterWorld) {
    this.#world = world;
  }

  /** Takes over what an earlier kubelet recorded. */
  recover(podUid: string | undefined, record: VolumeRecord): void {
    this.#records.set(podUid, record);
    this.isInUse ||= record.attachmentID !== "";
  }

  /** The path of the volume for a pod, if publishing has finished and the mount is still there. */
  async mountedPath(podUid: string): Promise<string | undefined> {
    const { records } = this.#world;
    const record = this.#records.get(podUid);
    if (record?.published !== true) return undefined;
    const target = records.target(record, podUid);
    return (await records.isMounted(target)) ? target.path : undefined;
  }

  /** Undefined while the volume is not attached. */
  async publish(use: Use): Promise<{ readonly path: string; readonly requiresRepublish: boolean } | undefined> {
    const { client, files, nodeName, records, sha256 } = this.#world;
    const { pod, source } = use;
    const uid = pod.metadata?.uid ?? "";
    const spec: CSIDriverSpec | undefined = objectIfFound(await client.get(resources.csidrivers, source.driver))?.spec;
    const problem = lifecycleProblem(source, spec) ?? this.#exclusionProblem(use);
    if (problem !== undefined) throw csiError(problem);
    const { can } = this.#world.drivers.get(source.driver);
    const needsAttach = source.claim !== undefined && spec?.attachRequired !== false;
    const record: VolumeRecord = {
      driverName: source.driver,
      volumeHandle: source.volumeHandle,
      specVolID: source.name,
      attachmentID: needsAttach ? volumeAttachmentName(source, nodeName, sha256) : "",
      volumeMode: source.isBlock ? "Block" : "Filesystem",
    };
    const publishContext = needsAttach ? await this.#attachment(use, record) : {};
    if (publishContext === undefined) return undefined;
    if (source.claim !== undefined && can.has(csi.NodeRpcType.STAGE_UNSTAGE_VOLUME) && !this.#isStaged)
      await this.#stage(use, record, publishContext);
    const target = records.target(record, uid);
    const wasMounted = (await this.mountedPath(uid)) !== undefined;
    await this.#recorded({ key: uid, location: target, record }, () =>
      publishVolume(this.callOf(use), { spec, targetPath: target.path, publishContext }),
    );
    const { fsGroup: gid, fsGroupChangePolicy: policy = "Always" } = pod.spec?.securityContext ?? {};
    if (gid !== undefined && !wasMounted && takesFsGroup(source, spec, can))
      await applyFsGroup(files, target.path, { gid, policy });
    if (this.#records.get(uid)?.published !== true) {
      await records.write(target, { ...record, published: true });
      this.#records.set(uid, { ...record, published: true });
    }
    return { path: target.path, requiresRepublish: spec?.requiresRepublish === true };
  }

  callOf(use: Use): Call {
    const staged = this.#records.get(undefined);
    const stagingTargetPath = staged === undefined ? "" : this.#world.records.staging(staged).path;
    return { ...use, world: this.#world, driver: this.#world.drivers.get(use.source.driver), stagingTargetPath };
  }

  async unpublish(podUid: string): Promise<void> {
    const { drivers, records } = this.#world;
    const record = this.#records.get(podUid);
    if (record === undefined) return;
    const target = records.target(record, podUid);
    const request = { volumeId: record.volumeHandle, targetPath: target.path };
    await drivers.get(record.driverName).call(csi.Node.NodeUnpublishVolume, request).catch(unlessNotFound);
    await records.remove(target);
    this.#records.delete(podUid);
  }

  /** Call when no pod has the volume any more. */
  async unstage(): Promise<void> {
    const { drivers, records } = this.#world;
    const record = this.#records.get(undefined);
    if (record === undefined) return;
    this.#isStaged = false;
    const staging = records.staging(record);
    const request = { volumeId: record.volumeHandle, stagingTargetPath: staging.path };
    await drivers.get(record.driverName).call(csi.Node.NodeUnstageVolume, request).catch(unlessNotFound);
    await records.remove(staging);
    this.#records.delete(undefined);
  }

  /** The scheduler checks this too, but a pod with `nodeName` bypasses it. */
  #exclusionProblem({ pod, source }: Use): string | undefined {
    const isShared = [...this.#records.keys()].some((key) => key !== undefined && key !== pod.metadata?.uid);
    if (!isShared || !source.accessModes.includes("ReadWriteOncePod")) return undefined;
    return "volume uses the ReadWriteOncePod access mode and is already in use by another pod";
  }

  /** The attachment's metadata, or undefined. The order of the steps is explained in the attach-detach controller. */
  async #attachment(
    { source }: Use,
    { attachmentID }: VolumeRecord,
  ): Promise<Readonly<Record<string, string>> | undefined> {
    this.isInUse = true;
    const { status } = await this.#world.inUse.report();
    const isListed = status?.volumesAttached?.some(({ name }) => name === csiVolumeName(source)) === true;
    if (!isListed || status?.volumesInUse?.includes(csiVolumeName(source)) !== true) return undefined;
    const attachment = objectIfFound(await this.#world.client.get(resources.volumeattachments, attachmentID));
    const isAttached = attachment?.status?.attached === true && attachment.metadata.deletionTimestamp === undefined;
    return isAttached ? (attachment.status?.attachmentMetadata ?? {}) : undefined;
  }

  async #stage(use: Use, record: VolumeRecord, publishContext: Readonly<Record<string, string>>): Promise<void> {
    const { files, logger, records } = this.#world;
    const location = records.staging(this.#records.get(undefined) ?? record);
    await this.#recorded({ key: undefined, location, record }, async () => {
      if (!(await records.isMounted(location))) await makeDirectories(files, location.path);
      await stageVolume(this.callOf(use), publishContext);
    });
    this.#isStaged = true;
    const call = this.callOf(use);
    if (this.#records.size > 1 || !canExpand(call)) return;
    // Some drivers grow a volume only while no pod has it. For the others, this is tried again after publishing.
    await expandIfPending(call, location.path, undefined).catch((error: unknown) =>
      logger.log("info", "a staged volume was not expanded", { volume: record.specVolID, reason: failureText(error) }),
    );
  }

  /** Writes the record before `call`. If a first attempt is certain to have failed, there is nothing to undo later. */
  async #recorded(
    {
      key,
      location,
      record,
    }: { readonly key: string | undefined; readonly location: Location; readonly record: VolumeRecord },
    call: () => Promise<void>,
  ): Promise<void> {
    const { records } = this.#world;
    if (this.#records.has(key)) return await call();
    await records.write(location, record);
    this.#records.set(key, record);
    try {
      await call();
    } catch (error) {
      const isUncertain = error instanceof RpcError && uncertainStatuses.has(error.status);
      if (!isUncertain && !(await records.isMounted(location))) {
        await records.remove(location);
        this.#records.delete(key);
      }
      throw error;
    }
  }
}

export function canExpand({ driver, source }: Call): boolean {
  return driver.can.has(csi.NodeRpcType.EXPAND_VOLUME) && source.claim !== undefined && !source.readOnly;
}

/** A driver may have deleted an inline volume in a call whose response was lost. */
function unlessNotFound(error: unknown): void {
  if (!(error instanceof RpcError && error.status === rpcStatus.notFound)) throw error;
}
