// The paths of a machine's files, following kubeadm and the distribution. All are under one root, so that tests can run
// several machines on one host.
import { join } from "node:path";
import { type Layout, layoutOf } from "@keelson/supervisor";

export type MachineFiles = {
  readonly root: string;
  /** The machine's role and its cluster's settings. */
  readonly settings: string;
  /** Certificates and keys, by kubeadm's names: `ca.crt`, `etcd/ca.crt`, `sa.pub` … */
  readonly pki: (name: string) => string;
  /** `admin`, `kubelet`, `scheduler` … */
  readonly kubeconfig: (user: string) => string;
  /** Static pods. */
  readonly manifests: string;
  /** The manifests folder, whose files are applied to the cluster. */
  readonly clusterManifests: string;
  readonly kubelet: string;
  readonly podLogs: string;
  /** Runtime files, which do not survive a reboot. */
  readonly runtime: string;
  /** Everything that its processes write. */
  readonly layout: Layout;
};

export function machineFiles(root = "/"): MachineFiles {
  const kubernetes = join(root, "etc/kubernetes");
  return {
    root,
    settings: join(root, "etc/keelson/machine.json"),
    pki: (name) => join(kubernetes, "pki", name),
    kubeconfig: (user) => join(kubernetes, `${user}.conf`),
    manifests: join(kubernetes, "manifests"),
    clusterManifests: join(root, "etc/keelson/manifests"),
    kubelet: join(root, "var/lib/kubelet"),
    podLogs: join(root, "var/log/pods"),
    runtime: join(root, "run/keelson/containerd"),
    layout: layoutOf(join(root, "var/lib/keelson")),
  };
}
