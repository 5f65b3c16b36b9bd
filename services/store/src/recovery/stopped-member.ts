// Brings the state of a member that will never run again up to the end of its log, so that a snapshot of it lacks no write.
import type { StoreState } from "@keelson/etcd";
import type { Disk } from "@keelson/ports";
import { readStoppedMember } from "@keelson/replication";
import { readIdentity } from "../identity.ts";
import { identityFile } from "../member/store-identity.ts";

/** As with `--force-new-cluster`, the whole log counts: others may have acknowledged entries without telling this member. */
export async function applyWholeLog(disk: Disk, dataDir: string, state: StoreState): Promise<void> {
  const { committed } = await readStoppedMember({
    disk,
    directory: `${dataDir}/wal`,
    owner: await readIdentity(disk, `${dataDir}/${identityFile}`),
    appliedIndex: state.appliedIndex,
  });
  state.applyBatch(committed);
  await state.flush();
}
