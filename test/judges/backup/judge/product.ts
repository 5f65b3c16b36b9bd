// The code under judgement, loaded from a checkout, so that the judge can also drive another release. What the commands do
// around the libraries is repeated here.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { createNodeSecrets } from "@keelson/adapters/node";
import { createZstd } from "@keelson/adapters/zstd";
import type * as Backup from "@keelson/backup";
import type * as Base from "@keelson/base";
import type * as Etcd from "@keelson/etcd";
import type { Clock, Disk } from "@keelson/ports";
import type * as Member from "@keelson/service-store/member";
import { createMemoryDisk, MemoryStorage, silentTelemetry } from "@keelson/sim";
import type { fetchPoint } from "../../../../libs/installer/backup/src/continuous/fetch-point.ts";
import type { Keyring } from "../../../../libs/installer/backup/src/continuous/keyring.ts";
import type { Maintenance } from "../../../../libs/installer/backup/src/continuous/maintenance.ts";
import type { Repository } from "../../../../libs/installer/backup/src/continuous/repository.ts";
import type { Shipper } from "../../../../libs/installer/backup/src/continuous/shipper.ts";
import type { backupService } from "../../../../services/store/src/rpc/backup.ts";

export type { Maintenance, Repository, Shipper };

export type Product = typeof Backup &
  Pick<typeof Base, "AppError"> &
  Pick<typeof Etcd, "createStoreState" | "encodeProposal"> &
  Pick<typeof Member, "firstIdentity" | "restoreBackup"> & {
    readonly Keyring: typeof Keyring;
    readonly Maintenance: typeof Maintenance;
    readonly Repository: typeof Repository;
    readonly Shipper: typeof Shipper;
    readonly backupService: typeof backupService;
    readonly fetchPoint: typeof fetchPoint;
  };

export type RestoreRequest = {
  readonly moment: Backup.Moment;
  readonly timeline?: string | undefined;
  /** Makes a store that can be started. Otherwise the result keeps its revision, as for `keelson backup extract`. */
  readonly isBumped?: boolean;
};

export type Restored = {
  readonly storage: MemoryStorage;
  readonly clusterId: bigint;
  readonly point: Backup.RestorePoint;
  readonly manifest: Backup.BackupManifest | undefined;
};

const files = [
  "libs/platform/base/src/mod.ts",
  "libs/store/etcd/src/mod.ts",
  "libs/installer/backup/src/mod.ts",
  "services/store/src/member/mod.ts",
  "services/store/src/rpc/backup.ts",
  ...["fetch-point", "keyring", "maintenance", "repository", "shipper"].map(
    (name) => `libs/installer/backup/src/continuous/${name}.ts`,
  ),
];
const peers = [1, 2, 3].map((member) => ({ peerUrls: [`http://store-${member}:2380`] }));
const secrets = createNodeSecrets();
const compression = createZstd();

export async function loadProduct(checkout: string): Promise<Product> {
  const modules = await Promise.all(files.map((file) => import(pathToFileURL(join(checkout, file)).href)));
  return Object.assign({}, ...modules) as Product;
}

/** Everybody starts stores with the same flags, as people do. */
export function identityWith(product: Product, token = "etcd-cluster"): Member.StoreIdentity {
  return product.firstIdentity({ initialCluster: peers, advertisePeerUrls: peers[0]?.peerUrls ?? [], token });
}

/** `keelson store snapshot restore`, into memory. `scratch` is a directory. */
export async function restore(
  product: Product,
  { repository, clock, scratch: parent }: { repository: Repository; clock: Clock; scratch: string },
  { moment, timeline, isBumped = false }: RestoreRequest,
): Promise<Restored> {
  const scratch = mkdtempSync(join(parent, "restore-"));
  try {
    const listed = await repository.list();
    if (listed.length === 0) throw new product.AppError("backup.not-found", "the location is empty");
    const request = { moment, timeline, skipHistory: true, scratch };
    const { point, manifest, snapshotFile } = await product.fetchPoint(repository, listed, request);
    const identityAt = (bump: number): Member.StoreIdentity =>
      identityWith(product, product.memberToken("", point, bump));
    const late = product.lateMemberOf(point, (bump) => identityAt(bump).clusterId);
    const bumpRevision = isBumped ? (late?.bumpRevision ?? point.bumpRevision) : 0;
    const addedKeys = isBumped ? product.restoredTagKeys(point) : undefined;
    const identity = identityAt(bumpRevision);
    const disk = sparseDisk();
    await (await disk.open("/snapshot", { create: true })).write(readFileSync(snapshotFile), 0);
    const storage = new MemoryStorage();
    await product.restoreBackup(
      { disk, secrets, clock, telemetry: silentTelemetry, openStorage: () => storage },
      "/snapshot",
      { dataDir: "/data", identity, bumpRevision, markCompacted: true, later: { ...point, addedKeys, compression } },
    );
    return { storage, clusterId: identity.clusterId, point, manifest };
  } finally {
    rmSync(scratch, { recursive: true });
  }
}

/** Filling the first WAL segment with zeros would take longer than all the rest. */
function sparseDisk(): Disk {
  const disk = createMemoryDisk();
  const open = disk.open.bind(disk);
  disk.open = async (path, options) =>
    Object.assign(await open(path, options), { preallocateDirect: async () => true });
  return disk;
}
