// What a machine's report says about the store: its own member's role and, on a control plane, the store-only machines.
import { etcdserverpb, storepb } from "@keelson/wire";
import type { MachineFiles } from "../files.ts";
import { OwnMember } from "../store/own-member.ts";
import { isOfReplica } from "../store/store-access.ts";
import { readStoreMachines, type StoreMachine } from "../store/store-machines.ts";
import type { MachineReport, StoreReport } from "./machine-report.ts";

const ownTimeoutMs = 10_000;
/** A machine that is off delays the control plane's own report by this. */
const remoteTimeoutMs = 3_000;

export async function askMember(member: OwnMember, timeoutMs = ownTimeoutMs): Promise<StoreReport> {
  try {
    return await member.call(async (channel) => {
      const [status, { members }, { dataFormat }] = await Promise.all([
        channel.unary(etcdserverpb.Maintenance.Status, {}, { timeoutMs }),
        channel.unary(etcdserverpb.Cluster.MemberList, {}, { timeoutMs }),
        channel.unary(storepb.Replicas.Status, {}, { timeoutMs }),
      ]);
      const { header, leader, isLearner } = status;
      const voters = members.flatMap((one) => (one.isLearner ? [] : one.name)).toSorted();
      const known = { voters, dataFormat };
      if (leader === 0n) return { role: "no-leader", ...known };
      if (isOfReplica(status)) return { role: "replica", ...known };
      return { role: isLearner ? "learner" : leader === header?.memberId ? "leader" : "follower", ...known };
    });
  } catch {
    return { role: "down", voters: [] };
  }
}

/** Reads the reports of the store-only machines, and asks each one's member whether it is up. */
export class ReportRelay {
  readonly #files: MachineFiles;
  readonly #own: OwnMember;
  /** By address. */
  readonly #others = new Map<string, OwnMember>();

  constructor(files: MachineFiles, own: OwnMember) {
    this.#files = files;
    this.#own = own;
  }

  /** Empty in a cluster without such machines, and while this machine's member is down. */
  async collect(): Promise<Pick<MachineReport, "storeMachines">> {
    const machines = await this.#own.call((channel) => readStoreMachines(channel, true)).catch(() => []);
    this.#keepOnly(machines);
    const relayed = machines.map(async ({ name, address, report }) => {
      const member = this.#others.get(address) ?? new OwnMember(this.#files, address);
      this.#others.set(address, member);
      return { name, address, storeRole: (await askMember(member, remoteTimeoutMs)).role, report };
    });
    return machines.length === 0 ? {} : { storeMachines: await Promise.all(relayed) };
  }

  close(): void {
    this.#keepOnly([]);
  }

  #keepOnly(machines: readonly StoreMachine[]): void {
    for (const [address, member] of this.#others) {
      if (machines.some((machine) => machine.address === address)) continue;
      member.close();
      this.#others.delete(address);
    }
  }
}
