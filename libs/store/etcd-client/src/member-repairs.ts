// Asks every member of the store which of its files it has repaired lately.
import { type RpcChannel, RpcError } from "@keelson/ports";
import { storepb } from "@keelson/wire";

export type MemberRepair = storepb.Repair & { readonly member: string };

const timeoutMs = 2_000;

/** A member that does not answer is left out. So is etcd, which has no such call. */
export async function memberRepairs(channels: readonly RpcChannel[]): Promise<readonly MemberRepair[]> {
  return (await Promise.all(channels.map(ask))).flat();
}

async function ask(channel: RpcChannel): Promise<readonly MemberRepair[]> {
  try {
    const { name, repairs } = await channel.unary(storepb.Repairs.List, {}, { timeoutMs });
    return repairs.map((repair) => ({ ...repair, member: name }));
  } catch (error) {
    if (error instanceof RpcError) return [];
    throw error;
  }
}
