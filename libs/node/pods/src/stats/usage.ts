// Measured resource usage of a node and its containers. The summary and metrics endpoints are derived from it.

/** CPU and memory at one moment. */
export type Usage = {
  readonly atMs: number;
  /** Cumulative CPU time, in core-nanoseconds. */
  readonly cpuNanoseconds: number;
  /** Current CPU usage in nanocores; undefined until there are two samples. */
  readonly nanoCores: number | undefined;
  /** Memory usage minus inactive file pages. */
  readonly workingSetBytes: number;
  readonly rssBytes: number;
};

export type FilesystemUsage = {
  readonly capacityBytes: number;
  readonly availableBytes: number;
  readonly inodes: number;
  readonly inodesFree: number;
};

export type ContainerUsage = Usage & {
  readonly pod: { readonly uid: string; readonly namespace: string; readonly name: string };
  readonly name: string;
  readonly id: string;
  readonly startedMs: number;
  /** Size of the container's writable layer. */
  readonly writtenBytes: number;
};

export type NodeUsage = Usage & {
  readonly name: string;
  readonly startedMs: number;
  readonly availableBytes: number;
  /** The memory of all pods together, where allocatable is enforced. */
  readonly podsMemory?: { readonly limitBytes: number; readonly workingSetBytes: number } | undefined;
  /** The kernel's limit on processes and threads, and their number; undefined on a simulated node. */
  readonly pids?: { readonly max: number; readonly used: number } | undefined;
  /** The file system of pods and logs (nodefs). */
  readonly disk: FilesystemUsage;
  /** The file system of images (imagefs), and the space that they use. */
  readonly images: FilesystemUsage & { readonly usedBytes: number };
  /** The file system of the containers' writable layers (containerfs), if the runtime keeps them apart from its images. */
  readonly layers?: (FilesystemUsage & { readonly usedBytes: number }) | undefined;
};

export type VolumeStats = FilesystemUsage & {
  readonly atMs: number;
  readonly usedBytes: number;
  readonly inodesUsed: number;
};

/** A volume of a pod, as its CSI driver measures it. */
export type VolumeUsage = VolumeStats & {
  readonly podUid: string;
  /** The volume's name in the pod. */
  readonly name: string;
  /** `namespace/name`; undefined for an inline volume. */
  readonly claim: string | undefined;
};

export type UsageReport = {
  readonly node: NodeUsage;
  readonly containers: readonly ContainerUsage[];
  readonly volumes?: readonly VolumeUsage[];
};
