// The report of this machine's processes, in the format that `keelson status` and related commands read for every
// cluster.
import { hasStoreMember } from "@keelson/lifecycle";
import { type ProcessSpec, type ProcessState, reportOf } from "@keelson/supervisor";
import type { MachineFiles } from "../files.ts";
import { floatingIpStateOf } from "../host/floating-ip-state.ts";
import type { MachineReport } from "../host/service.ts";
import { clientUrl, peerUrl } from "../listeners.ts";
import { frontUrl } from "../pki/kubeconfigs.ts";
import type { Problem } from "../problem.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";

export type MachineView = {
  readonly files: MachineFiles;
  readonly settings: MachineSettings;
  readonly specs: readonly ProcessSpec[];
  readonly states: readonly ProcessState[];
  readonly apiServers: readonly string[];
  readonly warnings: readonly string[];
  readonly backup?: string | undefined;
  readonly problems: readonly Problem[];
  readonly isHalted: boolean;
};

export async function describeMachine(view: MachineView): Promise<MachineReport> {
  const { files, settings, specs, states, apiServers, warnings, problems, isHalted } = view;
  const { name, address, runtime } = settings;
  const hasMember = hasStoreMember(settings);
  const hasNode = runtime !== "none";
  const ofNode = states.filter(({ kind }) => ["runtime", "network", "proxy", "node"].includes(kind));
  const processes = await Promise.all(
    states.map((state) =>
      reportOf(
        state,
        specs.find((spec) => spec.name === state.name),
      ),
    ),
  );
  return {
    dataDir: files.layout.dataDir,
    kubeconfig: hasNode ? files.kubeconfig(hasMember ? "admin" : "kubelet") : undefined,
    server: hasNode ? frontUrl(settings) : undefined,
    apiservers: apiServers.map((server) => `https://${server}`),
    store: {
      endpoints: hasMember ? [clientUrl(address)] : [],
      ca: hasMember ? files.pki("etcd/ca.crt") : undefined,
      cert: hasMember ? files.pki("etcd/healthcheck-client.crt") : undefined,
      key: hasMember ? files.pki("etcd/healthcheck-client.key") : undefined,
    },
    nats: { servers: specs.filter(({ kind }) => kind === "nats").map((spec) => `nats://${spec.address}`) },
    processes,
    members: hasMember
      ? [
          {
            name,
            pid: states.find(({ kind }) => kind === "store")?.pid,
            clientUrl: clientUrl(address),
            peerUrl: peerUrl(address),
            dataDir: files.layout.data("store"),
          },
        ]
      : [],
    nodes: hasNode
      ? [{ name, runtime, on: true, ready: !isHalted && ofNode.every(({ ready }) => ready), address, enter: [] }]
      : [],
    warnings: [...warnings, ...processes.flatMap((process) => process.warnings ?? [])],
    backup: view.backup,
    floatingIp: floatingIpStateOf(settings),
    problems,
    isHalted,
  };
}
