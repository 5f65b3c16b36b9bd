// One pod's state in the container runtime, as read through CRI. The kubelet refreshes it; planners only read it.

export type ContainerPhase = "created" | "running" | "exited" | "unknown";

export type RuntimeContainer = {
  readonly id: string;
  readonly sandboxId: string;
  readonly name: string;
  /** 0 for the first start, incremented on each restart; reported as restartCount. */
  readonly attempt: number;
  readonly phase: ContainerPhase;
  readonly createdMs: number;
  readonly startedMs: number;
  readonly finishedMs: number;
  readonly exitCode: number;
  readonly reason: string;
  readonly message: string;
  /** Name of the image as the runtime says it. */
  readonly image: string;
  readonly imageId: string;
  /** Fingerprint of the container's spec when it was created. */
  readonly specHash: string;
  /** Serialized requests and limits at creation, if known. */
  readonly resources?: string | undefined;
  /** The images that it mounts as volumes. */
  readonly mountedImages?: readonly string[];
  /** The identity of its first process, if the runtime reports that. */
  readonly user?:
    | { readonly uid: number; readonly gid: number; readonly supplementalGroups: readonly number[] }
    | undefined;
};

export type RuntimeSandbox = {
  readonly id: string;
  readonly attempt: number;
  readonly ready: boolean;
  readonly createdMs: number;
  /** Empty for pods on the host's network. */
  readonly ips: readonly string[];
};

export type RuntimePod = {
  readonly uid: string;
  readonly namespace: string;
  readonly name: string;
  /** Newest first. */
  readonly sandboxes: readonly RuntimeSandbox[];
  /** The runs of each container are in order, newest first. */
  readonly containers: readonly RuntimeContainer[];
};

export function emptyRuntimePod(uid: string, namespace: string, name: string): RuntimePod {
  return { uid, namespace, name, sandboxes: [], containers: [] };
}

/** The newest container of a name; of one sandbox if given. */
export function newestContainer(runtime: RuntimePod, name: string, sandboxId?: string): RuntimeContainer | undefined {
  return runtime.containers.find(
    (container) => container.name === name && (sandboxId === undefined || container.sandboxId === sandboxId),
  );
}

export function runningContainer(runtime: RuntimePod, name: string): RuntimeContainer | undefined {
  const newest = newestContainer(runtime, name);
  return newest?.phase === "running" ? newest : undefined;
}

/** The sandbox that is in use: the newest, if it is ready. */
export function currentSandbox(runtime: RuntimePod): RuntimeSandbox | undefined {
  const newest = runtime.sandboxes[0];
  return newest?.ready === true ? newest : undefined;
}

/** Containers that may still run. */
export function activeContainers(runtime: RuntimePod): readonly RuntimeContainer[] {
  return runtime.containers.filter((container) => container.phase === "running" || container.phase === "unknown");
}
