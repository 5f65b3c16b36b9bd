// Parses the kernel's statistics files that CRI does not report: those of a cgroup (v1 and v2), and /proc/PID/net/dev.

export type DiskStats = {
  /** `MAJOR:MINOR`, or the device's path where it is known. */
  readonly device: string;
  readonly reads: number;
  readonly writes: number;
  readonly readBytes: number;
  readonly writtenBytes: number;
};

/** A figure is undefined if its controller is not enabled. */
export type CgroupStats = {
  readonly periods: number | undefined;
  readonly throttledPeriods: number | undefined;
  readonly throttledSeconds: number | undefined;
  readonly usageBytes: number | undefined;
  readonly cacheBytes: number | undefined;
  readonly swapBytes: number | undefined;
  readonly disks: readonly DiskStats[];
};

export type Traffic = {
  readonly bytes: number;
  readonly packets: number;
  readonly errors: number;
  readonly dropped: number;
};

export type InterfaceStats = { readonly name: string; readonly receive: Traffic; readonly transmit: Traffic };

/** The files that `parseCgroupStats` reads. In cgroup v1, a name starts with its controller. */
export const cgroupStatsFiles = {
  1: [
    "cpu.stat",
    "memory.stat",
    "memory.usage_in_bytes",
    "blkio.throttle.io_serviced",
    "blkio.throttle.io_service_bytes",
  ],
  2: ["cpu.stat", "memory.stat", "memory.current", "memory.swap.current", "io.stat"],
} as const;

/** `files` holds the text of each file by name. A missing file leaves its figures undefined. */
export function parseCgroupStats(version: 1 | 2, files: ReadonlyMap<string, string>): CgroupStats {
  const figure = (file: string, key = ""): number | undefined => {
    const digits = new RegExp(`^${key} ?(\\d+)$`, "m").exec(files.get(file) ?? "")?.[1];
    return digits === undefined ? undefined : Number(digits);
  };
  const throttled = figure("cpu.stat", version === 1 ? "throttled_time" : "throttled_usec");
  const cpu = {
    periods: figure("cpu.stat", "nr_periods"),
    throttledPeriods: figure("cpu.stat", "nr_throttled"),
    throttledSeconds: throttled === undefined ? undefined : throttled / (version === 1 ? 1e9 : 1e6),
  };
  if (version === 2)
    return {
      ...cpu,
      usageBytes: figure("memory.current"),
      cacheBytes: figure("memory.stat", "file"),
      swapBytes: figure("memory.swap.current"),
      disks: unifiedDisks(files.get("io.stat") ?? ""),
    };
  const [operations, bytes] = ["blkio.throttle.io_serviced", "blkio.throttle.io_service_bytes"];
  const devices = new Set(files.get(operations)?.match(/^\d+:\d+/gm));
  return {
    ...cpu,
    usageBytes: figure("memory.usage_in_bytes"),
    cacheBytes: figure("memory.stat", "total_cache"),
    swapBytes: figure("memory.stat", "total_swap"),
    disks: [...devices].map((device) => ({
      device,
      reads: figure(operations, `${device} Read`) ?? 0,
      writes: figure(operations, `${device} Write`) ?? 0,
      readBytes: figure(bytes, `${device} Read`) ?? 0,
      writtenBytes: figure(bytes, `${device} Write`) ?? 0,
    })),
  };
}

function unifiedDisks(ioStat: string): readonly DiskStats[] {
  return [...ioStat.matchAll(/^(\d+:\d+) (.*)$/gm)].map(([, device = "", fields = ""]) => {
    const field = (name: string): number => Number(new RegExp(`\\b${name}=(\\d+)`).exec(fields)?.[1] ?? 0);
    return {
      device,
      reads: field("rios"),
      writes: field("wios"),
      readBytes: field("rbytes"),
      writtenBytes: field("wbytes"),
    };
  });
}

/** Every interface but loopback. */
export function parseNetDev(text: string): readonly InterfaceStats[] {
  return [...text.matchAll(/^ *([^\s:]+): *(\d[\d ]*)$/gm)].flatMap(([, name = "", columns = ""]) => {
    const figures = columns.split(/ +/).map(Number);
    const traffic = (from: number): Traffic => {
      const [bytes = 0, packets = 0, errors = 0, dropped = 0] = figures.slice(from);
      return { bytes, packets, errors, dropped };
    };
    return name === "lo" ? [] : [{ name, receive: traffic(0), transmit: traffic(8) }];
  });
}
