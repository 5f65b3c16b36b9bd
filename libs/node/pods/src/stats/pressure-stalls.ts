// Pressure stall information (PSI): how long tasks have waited for CPU, memory and I/O. The fields are those of `/stats/summary`.

/** `total` is in microseconds, and the averages are percentages over 10, 60 and 300 seconds. */
type StallTimes = Readonly<Record<"total" | "avg10" | "avg60" | "avg300", number>>;

/** `some`: at least one task was waiting. `full`: all were. */
type Psi = { readonly full: StallTimes; readonly some: StallTimes };

export const stallResources = ["cpu", "memory", "io"] as const;

/** A resource is missing if the kernel does not measure it. */
export type Stalls = Readonly<Partial<Record<(typeof stallResources)[number], Psi | undefined>>>;

export type NodeStalls = {
  readonly node: Stalls;
  /** By pod UID. */
  readonly pods: ReadonlyMap<string, Stalls>;
  /** By container ID. */
  readonly containers: ReadonlyMap<string, Stalls>;
};

/** Parses a file such as `cpu.pressure`. Kernels before 5.13 have no line `full` for the CPU. */
export function parsePsi(text: string): Psi | undefined {
  const times = (kind: string): StallTimes => {
    const figure = (name: string): number =>
      Number(new RegExp(`^${kind} .*\\b${name}=([\\d.]+)`, "m").exec(text)?.[1] ?? 0);
    return { total: figure("total"), avg10: figure("avg10"), avg60: figure("avg60"), avg300: figure("avg300") };
  };
  return text.startsWith("some ") ? { full: times("full"), some: times("some") } : undefined;
}
