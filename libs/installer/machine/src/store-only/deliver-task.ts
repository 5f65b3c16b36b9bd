// A control plane's task for the store-only machines: it keeps their deliveries current, and takes them through a CA rotation.
// Only the control plane whose member leads does so, since two may have different trust bundles for a moment.
import { nextMachinePhase, rotationPhases } from "@keelson/pki";
import type { RpcChannel } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import { withAdmin } from "../api/api-access.ts";
import type { MachineFiles } from "../files.ts";
import { repeat } from "../repeat.ts";
import { type OwnState, readOwnState, readRotation } from "../rotation/shared-state.ts";
import { OwnMember } from "../store/own-member.ts";
import { storeCall } from "../store/store-access.ts";
import {
  type Delivery,
  readStoreMachines,
  removeEntriesOfFormerMembers,
  type StoreMachine,
  writeDelivery,
} from "../store/store-machines.ts";
import type { AgentContext, RunningTask } from "../task.ts";
import { nextDelivery } from "./delivery.ts";

const idlePollMs = 10_000;
const rotationPollMs = 1_000;

export function deliverCertificates({ files, settings }: AgentContext): RunningTask | undefined {
  if (settings.role !== "control-plane") return undefined;
  const member = new OwnMember(files, settings.address);
  const task = repeat("renew the certificates of store-only machines", async () => {
    if (await leads(member)) await member.call((channel) => deliverToAll(files, channel));
    return { againMs: readOwnState(files) === undefined ? idlePollMs : rotationPollMs };
  });
  return {
    ...task,
    stop: async () => {
      await task.stop();
      member.close();
    },
  };
}

/** A member that is down shows elsewhere in `keelson status`. */
function leads(member: OwnMember): Promise<boolean> {
  const status = member.call((channel) => channel.unary(etcdserverpb.Maintenance.Status, {}, storeCall));
  return status.then(
    ({ header, leader }) => leader === header?.memberId,
    () => false,
  );
}

async function deliverToAll(files: MachineFiles, channel: RpcChannel): Promise<void> {
  await removeEntriesOfFormerMembers(channel);
  for (const machine of await readStoreMachines(channel)) {
    if (machine.request === undefined) continue;
    const own = readOwnState(files);
    const rotation = own && (await dueRotationPhase(files, machine, own));
    if (own !== undefined && rotation === undefined) continue;
    const next = await nextDelivery(files, { ...machine, publicKey: machine.request.publicKey }, Date.now());
    if (next === undefined) continue;
    const delivery = { ...next, rotation };
    if (JSON.stringify(delivery) !== JSON.stringify(machine.delivery))
      await writeDelivery(channel, machine.memberId, delivery);
  }
}

/** The machine's next phase, once this control plane's own files have been through it. */
async function dueRotationPhase(
  files: MachineFiles,
  { name, request }: StoreMachine,
  own: OwnState,
): Promise<Delivery["rotation"]> {
  const rotation = (await withAdmin(files, readRotation))?.rotation;
  if (rotation?.id !== own.id || rotation.skipped.includes(name)) return undefined;
  const completed = request?.rotation?.id === own.id ? request.rotation.completed : undefined;
  const phase = nextMachinePhase(rotation, { name, isControlPlane: true }, completed);
  if (phase === undefined || own.completed === undefined) return undefined;
  // A restart changes no file, and this control plane's turn may come later.
  const isReady = phase === "restart" || rotationPhases.indexOf(own.completed) >= rotationPhases.indexOf(phase);
  return isReady ? { id: own.id, phase } : undefined;
}
