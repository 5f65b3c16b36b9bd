// Virtual machines that their owner can suspend. A hypervisor may stop all their clocks, so that a lease seems valid when the
// machine resumes, however long ago its pods were replaced.
import { neverSuspendedLabel, type Node } from "@keelson/api";

/** By the vendor and product in the machine's DMI table. The large clouds' own hypervisors offer no such pause. */
const hypervisors: Readonly<Record<string, RegExp>> = {
  QEMU: /\b(QEMU|KVM|KubeVirt|OpenStack|oVirt|RHEV|AHV)\b/,
  VMware: /\bVMware/,
  VirtualBox: /\bVirtualBox\b/,
  "Hyper-V": /^Microsoft Corporation Virtual Machine$/,
  Xen: /\bXen\b/,
  Parallels: /\bParallels\b/,
  bhyve: /\bBHYVE\b/,
  "Apple's hypervisor": /\bApple Virtualization\b/,
};

/** Why no pod of this node fails over, as a clause like those of `fenceObstacle`; undefined if they can. */
export function suspensionObstacle(systemName: string, node: Node | undefined): string | undefined {
  const hypervisor = Object.entries(hypervisors).find(([, pattern]) => pattern.test(systemName))?.[0];
  if (hypervisor === undefined || node?.metadata.labels?.[neverSuspendedLabel] === "true") return undefined;
  return `${hypervisor} can suspend its node and stop that machine's clocks. If that is never done, label the Node ${neverSuspendedLabel}=true`;
}
