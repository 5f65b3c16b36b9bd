// Keeps a machine of a cluster running: its processes, the way to the API servers, its certificates. `keelson machine run` is
// a thin shell around it; systemd starts that where there is one.
import { chmodSync, existsSync, mkdirSync, rmSync } from "node:fs";
import { dirname } from "node:path";
import { AppError } from "@keelson/base";
import type { ApiClient } from "@keelson/control";
import {
  type ClusterReport,
  createSupervisor,
  ensureBundles,
  serveControl,
  serveFront,
  stopLeftovers,
  type Supervisor,
} from "@keelson/supervisor";
import { findNatsServer, reloadNatsServers } from "@keelson/components";
import { ensureImages } from "@keelson/images";
import { apiOf } from "../api/api-access.ts";
import type { MachineFiles } from "../files.ts";
import { renewAlone } from "../pki/all-certificates.ts";
import { isHere } from "../host/processes-here.ts";
import { machinePorts, ownAddress } from "../ports.ts";
import { writeNatsConfig } from "../processes/event-log.ts";
import type { MachineInput } from "../processes/home.ts";
import { hasOwnRuntime } from "../processes/node.ts";
import { machineProcesses } from "../processes/table.ts";
import { loadSettings, type MachineSettings, saveSettings } from "../settings/machine-settings.ts";
import { describeMachine } from "./describe-machine.ts";
import { Neighbours } from "./neighbours.ts";
import { withPresentAddress } from "./own-address.ts";
import { stopLeftRuntime, writeRuntimeConfig } from "./own-runtime.ts";
import type { RunningTask } from "./task.ts";
import { agentTasks } from "./tasks.ts";

export type RunningMachine = {
  readonly settings: MachineSettings;
  readonly supervisor: Supervisor;
  stop(): Promise<void>;
};

/** Rejects with AppError `machine.none` where nobody ran `keelson init` or `keelson join`. `onDown`: it was stopped by request. */
export async function runMachine(files: MachineFiles, onDown: () => void): Promise<RunningMachine> {
  const settings = withPresentAddress(loadSettings(files.settings));
  saveSettings(files.settings, settings);
  const { layout } = files;
  for (const directory of [dirname(layout.processesFile), dirname(layout.controlSocket)]) {
    mkdirSync(directory, { recursive: true, mode: 0o711 });
    chmodSync(directory, 0o711);
  }
  const bundled = ensureBundles();
  await stopLeftovers(layout.processesFile, layout.dataDir, isHere);
  const neighbours = new Neighbours({
    files,
    settings,
    client: () => clientOf(files),
    onChange: () => {
      writeRoutes(input, neighbours);
      reloadNatsServers(supervisor);
    },
  });
  const { servers } = neighbours;
  const input = await prepare(files, settings);
  writeRoutes(input, neighbours);
  // Every control-plane machine has a member of the store; this machine's own is asked first.
  const specs = machineProcesses(input, [settings.address, ...neighbours.hosts]);
  const supervisor = createSupervisor(specs, layout.processesFile);
  const front = await serveFront(machinePorts.front, () => servers.backends(), ownAddress(settings.address));
  let tasks: readonly RunningTask[] = [];
  const describe = (): Promise<ClusterReport> =>
    describeMachine({
      files,
      settings,
      specs,
      states: supervisor.states(),
      apiServers: servers.addresses,
      warnings: tasks.flatMap((task) => task.warnings?.() ?? []),
    });
  let stopped: Promise<void> | undefined;
  const end = (): Promise<void> =>
    (stopped ??= Promise.all(tasks.map(async (task) => task.stop())).then(() => supervisor.stop()));
  const stop = async (): Promise<void> => {
    await end();
    neighbours.close();
    front.close();
    control.close();
    rmSync(layout.controlSocket, { force: true });
  };
  const control = await serveControl(layout.controlSocket, {
    supervisor,
    describe,
    nodes: { list: () => [], act: refuseNodeAction },
    down: end,
    exit: () => void stop().then(onDown),
  });
  await bundled;
  supervisor.start();
  neighbours.start();
  tasks = agentTasks.flatMap((start) => start({ files, settings, supervisor, describe }) ?? []);
  return { settings, supervisor, stop };
}

/** The node is the whole machine, this process included. */
function refuseNodeAction(): Promise<never> {
  const text = "this machine is the node: switch the machine off, or stop one of its processes with keelson stop";
  return Promise.reject(new AppError("local.unknown-node", text));
}

async function prepare(files: MachineFiles, settings: MachineSettings): Promise<MachineInput> {
  const images = hasOwnRuntime(settings) ? await ensureImages(files.layout.data("images"), ["pause", "web"]) : [];
  const pause = images.find(({ name }) => name === "pause");
  if (pause !== undefined) {
    await stopLeftRuntime(files);
    writeRuntimeConfig(files, pause.reference);
  }
  if (settings.role === "worker") return { files, settings, natsServer: undefined, images };
  await renewAlone(files, settings, Date.now());
  return { files, settings, natsServer: findNatsServer(), images };
}

/** Servers of the event log find each other by those that they are told. */
function writeRoutes(input: MachineInput, { hosts }: Neighbours): void {
  if (input.natsServer !== undefined) writeNatsConfig(input, hosts);
}

/** Throws AppError `machine.not-ready` on a worker that has no certificate yet. */
function clientOf(files: MachineFiles): ApiClient {
  if (!existsSync(files.kubeconfig("kubelet")))
    throw new AppError("machine.not-ready", "this node has no certificate yet");
  return apiOf(files.kubeconfig("kubelet"));
}
