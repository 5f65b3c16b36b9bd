// What a machine runs in the middle of a restore: its store, its kubelet, and an API server without admission webhooks.
// Only the machine itself can reach them, so no other client's write gets past those webhooks.
import { render } from "@keelson/components";
import type { ProcessKind, ProcessSpec } from "@keelson/supervisor";
import { clientUrl, ownAddress, peerUrl } from "../listeners.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";

const kinds: readonly ProcessKind[] = ["nats", "store", "apiserver", "runtime", "node"];

/** Whatever the restored objects configure, and could reject the installer's writes with. */
const configurablePlugins = [
  "MutatingAdmissionPolicy",
  "MutatingAdmissionWebhook",
  "ValidatingAdmissionPolicy",
  "ValidatingAdmissionWebhook",
  "ResourceQuota",
];

export function maintenanceProcesses(specs: readonly ProcessSpec[], settings: MachineSettings): readonly ProcessSpec[] {
  const loopback = ownAddress(settings.address);
  const flags: Partial<Record<ProcessKind, Readonly<Record<string, string>>>> = {
    store: {
      "listen-client-urls": clientUrl(loopback),
      "listen-peer-urls": peerUrl(loopback),
      "force-new-cluster": String(settings.operation?.forcesNewCluster === true),
      ...(settings.operation?.takesOver === true && { "take-over": "true" }),
      ...(settings.operation?.ignoresClock === true && { "ignore-clock": "true" }),
    },
    apiserver: {
      "bind-address": loopback,
      "etcd-servers": clientUrl(loopback),
      "etcd-auto-sync-interval": "0",
      "disable-admission-plugins": configurablePlugins.join(","),
    },
  };
  return specs.filter(({ kind }) => kinds.includes(kind)).map((spec) => withFlags(spec, flags[spec.kind] ?? {}));
}

/** Replaces them: a list flag that is given twice would have both values. */
function withFlags(spec: ProcessSpec, flags: Readonly<Record<string, string>>): ProcessSpec {
  const isReplaced = (word: string): boolean => Object.keys(flags).some((name) => word.startsWith(`--${name}=`));
  return { ...spec, args: [...spec.args.filter((word) => !isReplaced(word)), ...render(flags)] };
}
