// Removes a machine's pods and everything that they and the node's processes made on the host, for a reset or a
// rollback. It needs no running process of Keelson, and can be repeated.
import { existsSync, lstatSync, readlinkSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import type { MachineFiles } from "../files.ts";
import { findSettings } from "../settings/machine-settings.ts";
import { entriesOf, removeIfEmpty } from "./empty-folders.ts";
import { isHostItself } from "./owns-host.ts";
import { forwardsPodTraffic } from "./pod-forwarding.ts";
import { removePodCgroups } from "./remove-cgroups.ts";
import { removeContainers } from "./remove-containers.ts";
import { removePodNetwork } from "./remove-pod-network.ts";
import { readRuntimeRecords, removePodsOfRuntime, removeSandboxRemains } from "./remove-sandboxes.ts";

/** `say`: told what had to stay. */
export async function removePods(files: MachineFiles, say: (text: string) => void): Promise<void> {
  const settings = findSettings(files.settings);
  // A forced reset has no settings when they were damaged.
  const hadPods =
    settings === undefined
      ? files.root === "/" && existsSync(files.layout.data("containerd"))
      : forwardsPodTraffic(settings);
  // Before the agent has started anything, pods on this host are those of another kubelet.
  const ranKubelet = hadPods && existsSync(files.layout.processesFile);
  const criSocket = ranKubelet ? settings?.criSocket : undefined;
  const refusal = criSocket === undefined ? undefined : await removePodsOfRuntime(criSocket);
  if (refusal !== undefined)
    say(`pods stay in the runtime at ${criSocket} (${refusal}); remove them with: crictl rmp -af`);
  const records = readRuntimeRecords(files);
  await removeContainers(files);
  if (!hadPods) return;
  if (isHostItself(files) && ranKubelet) await removePodCgroups(settings?.extraArgs?.["kubelet"]?.["cgroup-root"]);
  await removeSandboxRemains(records);
  for (const failure of await removePodNetwork(records.ids)) say(`some network rules may be left: ${failure}`);
}

export function removePodLogs({ podLogs }: MachineFiles): void {
  const links = join(dirname(podLogs), "containers");
  const isOwn = (path: string): boolean =>
    lstatSync(path).isSymbolicLink() && readlinkSync(path).startsWith(`${podLogs}/`);
  for (const path of [...entriesOf(links).filter(isOwn), ...entriesOf(podLogs)])
    rmSync(path, { recursive: true, force: true });
  for (const folder of [links, podLogs]) removeIfEmpty(folder);
}
