// Removes what pods leave outside Keelson's folders once their processes are killed: network namespaces with their
// links and routes, and the records of the CNI plug-ins, runc and the shims.
import { existsSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { basename, join } from "node:path";
import { createGrpcClient } from "@keelson/adapters/grpc";
import { criv1 } from "@keelson/wire/external";
import type { MachineFiles } from "../files.ts";
import { isCallFailure } from "../store/store-access.ts";
import { entriesOf, removeIfEmpty } from "./empty-folders.ts";
import { outputOf } from "./host-programs.ts";

const everything = { recursive: true, force: true } as const;
const criCall = { timeoutMs: 120_000 } as const;
const runcState = "/run/containerd/runc/k8s.io";
const cniState = "/var/lib/cni";

export type RuntimeRecords = {
  /** Of sandboxes and containers. */
  readonly ids: readonly string[];
  readonly shimSockets: readonly string[];
};

/** From the folders of the machine's own runtime. */
export function readRuntimeRecords({ layout, runtime }: MachineFiles): RuntimeRecords {
  const tasks = entriesOf(join(runtime, "io.containerd.runtime.v2.task/k8s.io"));
  const sandboxes = entriesOf(join(layout.data("containerd"), "io.containerd.grpc.v1.cri/sandboxes"));
  const addressFiles = tasks
    .flatMap((task) => [join(task, "address"), join(task, "bootstrap.json")])
    .filter(existsSync);
  return {
    ids: [...new Set([...tasks, ...sandboxes].map((path) => basename(path)))].filter((id) => /^[0-9a-f]{64}$/.test(id)),
    shimSockets: addressFiles.flatMap(
      (file) => /\/run\/containerd\/s\/[0-9a-f]+/.exec(readFileSync(file, "utf8"))?.[0] ?? [],
    ),
  };
}

/** Has a runtime of the host stop and remove the pods. One that does not answer keeps them: this returns why. */
export async function removePodsOfRuntime(socket: string): Promise<string | undefined> {
  const { ListContainers, ListPodSandbox, StopContainer, StopPodSandbox, RemovePodSandbox } = criv1.RuntimeService;
  const channel = createGrpcClient().connect(`unix:${socket.replace(/^unix:\/\//, "")}`, undefined);
  try {
    const { items } = await channel.unary(ListPodSandbox, {}, criCall);
    for (const { id, labels } of items) {
      if (labels["io.kubernetes.pod.uid"] === undefined) continue;
      // In StopPodSandbox, CRI-O waits until the call's deadline for a container that ignores SIGTERM.
      const filter = { podSandboxId: id, state: { state: criv1.ContainerState.CONTAINER_RUNNING } };
      const { containers } = await channel.unary(ListContainers, { filter }, criCall);
      for (const { id: containerId } of containers)
        await channel.unary(StopContainer, { containerId, timeout: 0 }, criCall);
      await channel.unary(StopPodSandbox, { podSandboxId: id }, criCall);
      await channel.unary(RemovePodSandbox, { podSandboxId: id }, criCall);
    }
    return undefined;
  } catch (error) {
    if (!isCallFailure(error)) throw error;
    return error.message;
  } finally {
    channel.close();
  }
}

export async function removeSandboxRemains({ ids, shimSockets }: RuntimeRecords): Promise<void> {
  const namespaces = entriesOf("/run/netns").filter((path) => /^cni-[0-9a-f-]{36}$/.test(basename(path)));
  const inUse = networkNamespacesInUse();
  const abandoned = namespaces.filter((path) => !inUse.has(statSync(path).ino));
  for (const path of abandoned) await outputOf("ip", "netns", "delete", basename(path));
  const isLast = abandoned.length === namespaces.length;
  // The plug-in for bandwidth limits makes these, and their names do not say for which pod.
  const shapers = isLast ? await outputOf("ip", "-brief", "link", "show", "type", "ifb") : "";
  for (const link of shapers?.match(/^bwp[0-9a-f]+/gm) ?? []) await outputOf("ip", "link", "delete", link);
  const results = entriesOf(`${cniState}/results`).filter(
    (path) =>
      basename(path).startsWith("keelson-") ||
      (isLast && basename(path).startsWith("cni-loopback-")) ||
      ids.some((id) => path.includes(id)),
  );
  for (const path of [
    ...results,
    `${cniState}/networks/keelson`,
    ...ids.map((id) => join(runcState, id)),
    ...shimSockets,
  ])
    rmSync(path, everything);
  for (const folder of [`${cniState}/results`, `${cniState}/networks`, cniState, runcState]) removeIfEmpty(folder);
}

/** By inode. */
function networkNamespacesInUse(): ReadonlySet<number> {
  const inodeOf = (pid: string): readonly number[] => {
    try {
      return [statSync(`/proc/${pid}/ns/net`).ino];
    } catch {
      return []; // it has exited
    }
  };
  return new Set(
    readdirSync("/proc")
      .filter((name) => /^\d+$/.test(name))
      .flatMap(inodeOf),
  );
}
