// The static CPU policy: which containers get exclusive CPUs, and which CPUs those are. Lists have the kernel's form, such as `0-3,8`.
import { qosClassOf, type Container, type Pod } from "@keelson/api";
import { amountsOfContainer } from "./amounts.ts";

/** A logical CPU. `core` is the same for the threads of one physical core, and differs between sockets. */
export type Cpu = { readonly id: number; readonly core: string; readonly socket: string };

/** The most that Linux supports. */
const cpusMax = 8_192;

/** Sorted, without duplicates; undefined if the text is not such a list. */
export function parseCpuList(text: string): readonly number[] | undefined {
  const ids = new Set<number>();
  for (const range of text === "" ? [] : text.split(",")) {
    const [, first, last = first] = /^\s*(\d+)(?:-(\d+))?\s*$/.exec(range) ?? [];
    if (!(Number(first) <= Number(last) && Number(last) < cpusMax)) return undefined;
    for (let id = Number(first); id <= Number(last); id++) ids.add(id);
  }
  return [...ids].sort((a, b) => a - b);
}

export function formatCpuList(ids: readonly number[]): string {
  const all = new Set(ids);
  const starts = [...all].filter((id) => !all.has(id - 1)).sort((a, b) => a - b);
  const ranges = starts.map((first) => {
    let last = first;
    while (all.has(last + 1)) last++;
    return last === first ? `${first}` : `${first}-${last}`;
  });
  return ranges.join(",");
}

/** 0 unless the container requests whole CPUs, in a Guaranteed pod without pod-level resources. */
export function exclusiveCpuCount(pod: Pod, container: Container): number {
  const { requests, limits } = pod.spec?.resources ?? {};
  if (qosClassOf(pod) !== "Guaranteed" || Object.keys({ ...requests, ...limits }).length > 0) return 0;
  const { cpuRequest } = amountsOfContainer(container);
  return cpuRequest % 1_000 === 0 ? cpuRequest / 1_000 : 0;
}

export type CpuRequest = { readonly count: number; readonly free: readonly number[]; readonly wholeCoresOnly: boolean };

/**
 * Takes whole sockets, then whole cores, then single threads. At each step it prefers the socket or core with the fewest free
 * CPUs, which keeps the others whole. Undefined if there are too few.
 */
export function takeCpus(
  topology: readonly Cpu[],
  { count, free, wholeCoresOnly }: CpuRequest,
): readonly number[] | undefined {
  const left = new Set(free);
  const taken: number[] = [];
  const freeIn = (level: "socket" | "core", cpu: Cpu): number =>
    topology.filter((other) => other[level] === cpu[level] && left.has(other.id)).length;
  for (const level of wholeCoresOnly ? (["socket", "core"] as const) : (["socket", "core", "id"] as const)) {
    const ranked = topology
      .map((cpu) => ({ cpu, inSocket: freeIn("socket", cpu), inCore: freeIn("core", cpu) }))
      .sort((a, b) => a.inSocket - b.inSocket || a.inCore - b.inCore || a.cpu.id - b.cpu.id);
    for (const group of Map.groupBy(ranked, ({ cpu }) => cpu[level]).values()) {
      const ids = group.map(({ cpu }) => cpu.id);
      if (taken.length + ids.length > count || !ids.every((id) => left.has(id))) continue;
      taken.push(...ids);
      for (const id of ids) left.delete(id);
    }
  }
  return taken.length === count ? taken.sort((a, b) => a - b) : undefined;
}
