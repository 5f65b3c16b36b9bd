// What `keelson encryption rotate` needs of a machine. The command only asks for a new key; the agents take the steps.
import { AppError } from "@keelson/base";
import type { EncryptedCluster } from "@keelson/components/encryption";
import type { MachineFiles } from "../files.ts";
import { loadSettings } from "../settings/machine-settings.ts";
import { listMembers } from "../store/membership.ts";
import { storeAccess } from "../store/store-access.ts";
import { withStoreClient } from "../store/store-client.ts";
import { encryptedCluster } from "./machine-cluster.ts";

/** Throws AppError `machine.not-control-plane`, or `machine.not-now` while a machine that needs the key is down. */
export async function withMachineEncryption<T>(
  files: MachineFiles,
  use: (cluster: EncryptedCluster) => Promise<T>,
): Promise<T> {
  const settings = loadSettings(files.settings);
  const { role, isStandby, address } = settings;
  if (role !== "control-plane" || isStandby === true)
    throw new AppError("machine.not-control-plane", "run this as root on a control plane");
  const access = storeAccess(files, [address]);
  const members = await listMembers(access);
  if (members.length === 0) throw new AppError("machine.no-store", "this machine's store member does not answer");
  const down = members.find(({ isUp, isStoreOnly }) => !isUp && isStoreOnly !== true);
  if (down !== undefined) {
    const machine = down.name === "" ? down.address : down.name;
    const advice = `start it, or remove it with keelson leave ${machine}`;
    throw new AppError("machine.not-now", `${machine} is down, and must get a key before it is used: ${advice}`);
  }
  return withStoreClient(access, (store) => use(encryptedCluster(files, settings, store)));
}
