// Collects usage stats: those of containers from the runtime, and those of the node from a real or simulated source.
// Results are cached briefly, so that several scrapers cost no more than one.
import {
  containerNameLabel,
  podNameLabel,
  podNamespaceLabel,
  podUidLabel,
  type ContainerUsage,
  type NodeUsage,
  type Usage,
  type UsageReport,
} from "@keelson/pods";
import type { Clock } from "@keelson/ports";
import type { criv1 } from "@keelson/wire/external";
import type { RuntimeClient } from "../cri/runtime-client.ts";
import { usageFreshMs } from "../limits.ts";

/** A node's usage. If `nanoCores` is absent, it is derived from two samples. */
export type NodeFigures = Omit<NodeUsage, "nanoCores"> & { readonly nanoCores?: number };

export type UsageMeterOptions = {
  readonly runtime: Pick<RuntimeClient, "containerStats">;
  readonly clock: Pick<Clock, "monoMs" | "wallMs">;
  readonly node: (containers: readonly ContainerUsage[]) => Promise<NodeFigures>;
  /** When a container was started; its creation where that is not known. */
  readonly startedMs: (containerId: string) => number | undefined;
};

export class UsageMeter {
  readonly #options: UsageMeterOptions;
  /** The previous sample by container ID; `""` is the node. */
  #before = new Map<string, Usage>();
  #report: Promise<UsageReport> | undefined;
  #askedMs = Number.NEGATIVE_INFINITY;

  constructor(options: UsageMeterOptions) {
    this.#options = options;
  }

  /** Rejects with AppError or RpcError when the runtime or the kernel do not answer. */
  measure(): Promise<UsageReport> {
    const nowMs = this.#options.clock.monoMs();
    if (this.#report === undefined || nowMs - this.#askedMs > usageFreshMs) {
      this.#askedMs = nowMs;
      this.#report = this.#measure();
      this.#report.catch(() => (this.#report = undefined));
    }
    return this.#report;
  }

  async #measure(): Promise<UsageReport> {
    const stats = await this.#options.runtime.containerStats();
    const containers = stats.flatMap((item) => this.#container(item) ?? []);
    const figures = await this.#options.node(containers);
    const node = { ...figures, nanoCores: figures.nanoCores ?? this.#rate("", figures) };
    this.#before = new Map<string, Usage>([["", node], ...containers.map((item) => [item.id, item] as const)]);
    return { node, containers };
  }

  #container({ attributes, cpu, memory, writableLayer }: criv1.ContainerStats): ContainerUsage | undefined {
    const labels = attributes?.labels ?? {};
    const uid = labels[podUidLabel];
    if (attributes === undefined || uid === undefined || cpu === undefined) return undefined;
    const startedMs = this.#options.startedMs(attributes.id);
    const measured = {
      atMs: Number(cpu.timestamp / 1_000_000n),
      cpuNanoseconds: Number(cpu.usageCoreNanoSeconds?.value ?? 0n),
      workingSetBytes: Number(memory?.workingSetBytes?.value ?? 0n),
      rssBytes: Number(memory?.rssBytes?.value ?? memory?.workingSetBytes?.value ?? 0n),
    };
    return {
      ...measured,
      nanoCores: this.#rate(attributes.id, measured, startedMs),
      id: attributes.id,
      name: labels[containerNameLabel] ?? "",
      pod: { uid, namespace: labels[podNamespaceLabel] ?? "", name: labels[podNameLabel] ?? "" },
      startedMs: startedMs ?? this.#options.clock.wallMs(),
      writtenBytes: Number(writableLayer?.usedBytes?.value ?? 0n),
    };
  }

  /** CPU rate since the previous sample or, for the first sample, since the start time if known. */
  #rate(id: string, now: Pick<Usage, "atMs" | "cpuNanoseconds">, startedMs?: number): number | undefined {
    const start = startedMs === undefined ? undefined : { atMs: startedMs, cpuNanoseconds: 0, nanoCores: undefined };
    const before = this.#before.get(id) ?? start;
    if (before === undefined || now.atMs <= before.atMs) return before?.nanoCores;
    return Math.max(0, Math.round(((now.cpuNanoseconds - before.cpuNanoseconds) * 1000) / (now.atMs - before.atMs)));
  }
}
