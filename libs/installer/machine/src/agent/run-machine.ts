// A machine's agent: keeps its processes, its load balancer of API servers and its background tasks running.
// `keelson machine run` is a thin shell around it, and systemd starts that where there is one.
import { chmodSync, existsSync, mkdirSync, rmSync } from "node:fs";
import { dirname } from "node:path";
import { AppError } from "@keelson/base";
import { findMetricsDatabase, findNatsServer, reloadNatsServers } from "@keelson/components";
import { trackerRoutes } from "@keelson/components/problems";
import type { ApiClient } from "@keelson/control";
import { ensureImages } from "@keelson/images";
import { awaitClearance, type Clearance, clearanceOf, disabledPartsOf, type MachineFacts } from "@keelson/lifecycle";
import {
  createSupervisor,
  ensureBundles,
  type ProcessSpec,
  serveControl,
  serveFront,
  stopLeftovers,
  type Supervisor,
} from "@keelson/supervisor";
import { apiOf } from "../api/api-access.ts";
import { awaitDataMounts } from "../data-directory/data-mounts.ts";
import { withExistingStore } from "../data-directory/store-start.ts";
import { DiscoveryService } from "../discovery/discovery-service.ts";
import type { MachineFiles } from "../files.ts";
import { tolerateFullDisk, unlessDiskIsFull } from "../full-disk.ts";
import { stopLeftRuntime, writeRuntimeConfig } from "../host/own-runtime.ts";
import { isHere } from "../host/processes-here.ts";
import type { MachineReport } from "../host/service.ts";
import { machineFacts } from "../lifecycle/machine-facts.ts";
import { machinePorts, ownAddress } from "../listeners.ts";
import { ApiServerTracker } from "../load-balancer/api-server-tracker.ts";
import type { Problem } from "../problem.ts";
import { writeNatsConfig } from "../processes/event-log.ts";
import type { MachineInput } from "../processes/home.ts";
import { writeLogStoreFiles } from "../processes/log-store.ts";
import { hasOwnRuntime } from "../processes/node.ts";
import { machineProcesses } from "../processes/table.ts";
import { restoreRelease } from "../rollout/restore-release.ts";
import { renewAlone } from "../rotation/all-certificates.ts";
import { loadSettings, type MachineSettings, saveSettings } from "../settings/machine-settings.ts";
import { checkCrashLoops } from "../status/checks.ts";
import { withoutIgnored } from "../status/host-problems.ts";
import type { RunningTask } from "../task.ts";
import { prepareDataDirectory, watchDataDirectory } from "./data-directory-task.ts";
import { describeMachine } from "./describe-machine.ts";
import { followOwnAddress } from "./follow-address.ts";
import { maintenanceProcesses } from "./maintenance.ts";
import { awaitOwnAddress } from "./own-address.ts";
import { findSilentNodes } from "./silent-nodes-task.ts";
import { tasksOf } from "./tasks.ts";

export type RunningMachine = {
  readonly settings: MachineSettings;
  readonly supervisor: Supervisor;
  stop(): Promise<void>;
};

export type RunOptions = {
  /** Told why the machine waits, or may not run. */
  readonly say?: (text: string) => void;
  /** Ends the wait for the machine's disks and address. */
  readonly signal?: AbortSignal;
};

/**
 * Resolves when the processes were started, or when it is clear that they have to wait or may not run.
 * Rejects with AppError `machine.none` on a machine that is in no cluster. `onDown`: it was stopped by request.
 */
export async function runMachine(
  files: MachineFiles,
  onDown: () => void,
  { say = () => undefined, signal }: RunOptions = {},
): Promise<RunningMachine> {
  // Certificates, listeners and flags all hold the machine's address, so a move replaces the agent. Pods keep running.
  // The agent is also replaced when its data directory is erased, since every process has files open there.
  // If the new one cannot start, the unhandled rejection ends the process, and its service starts it again.
  let replacing = Promise.resolve();
  const replace = async (news: string): Promise<void> => {
    say(news);
    await agent.stop();
    try {
      agent = await startAgent(files, options);
    } catch (error) {
      if (signal?.aborted !== true) throw error;
    }
  };
  const options: StartOptions = { say, signal, onDown, onOutdated: (news) => void (replacing = replace(news)) };
  let agent = await startAgent(files, options);
  return {
    get settings() {
      return agent.settings;
    },
    get supervisor() {
      return agent.supervisor;
    },
    stop: () => replacing.then(() => agent.stop()),
  };
}

type StartOptions = Pick<AgentOptions, "say" | "onOutdated"> & {
  readonly signal: AbortSignal | undefined;
  readonly onDown: () => void;
};

async function startAgent(files: MachineFiles, options: StartOptions): Promise<RunningMachine> {
  const { say, signal, onDown, onOutdated } = options;
  await awaitDataMounts(files, say, signal);
  await restoreRelease(files, say);
  const stored = loadSettings(files.settings);
  const settings = withExistingStore(await awaitOwnAddress(stored, say, signal));
  // A command that is under way owns the file.
  if (settings.address !== stored.address || stored.operation === undefined)
    unlessDiskIsFull(() => saveSettings(files.settings, settings));
  const { layout } = files;
  for (const directory of [dirname(layout.processesFile), dirname(layout.controlSocket)]) {
    mkdirSync(directory, { recursive: true, mode: 0o711 });
    chmodSync(directory, 0o711);
  }
  await stopLeftovers(layout.processesFile, layout.dataDir, isHere);
  await prepareDataDirectory(files, settings, say);
  const facts = await machineFacts(files);
  const mayRun = clearanceOf(facts).run !== "nothing";
  const [input] = await Promise.all([mayRun ? prepare(files, settings) : undefined, ensureBundles()]);
  const agent = new Agent({ files, settings, facts, input, say, onOutdated });
  await agent.start(onDown);
  return { settings, supervisor: agent.supervisor, stop: () => agent.stop() };
}

type AgentOptions = {
  readonly files: MachineFiles;
  readonly settings: MachineSettings;
  readonly facts: MachineFacts;
  /** Undefined on a machine that may run nothing. */
  readonly input: MachineInput | undefined;
  readonly say: (text: string) => void;
  /** Called when the machine has another address, or has lost its files, so that another agent must take over. */
  readonly onOutdated: (news: string) => void;
};

class Agent {
  readonly supervisor: Supervisor;
  readonly #options: AgentOptions;
  readonly #apiServers: ApiServerTracker;
  readonly #discovery: DiscoveryService;
  readonly #specs: readonly ProcessSpec[];
  readonly #servers: { close(): unknown }[] = [];
  #tasks: readonly RunningTask[] = [];
  #ended: Promise<void> | undefined;
  #waitsFor: string | undefined;
  #halted: string | undefined;

  constructor(options: AgentOptions) {
    const { files, settings, input, say } = options;
    this.#options = options;
    const reroute = (): void => {
      this.#writeRoutes();
      reloadNatsServers(this.supervisor);
    };
    this.#apiServers = new ApiServerTracker({ files, settings, say, onChange: reroute });
    this.#discovery = new DiscoveryService({
      files,
      settings,
      apiServers: this.#apiServers,
      onMove: reroute,
      onSuperseded: () => this.#haltIf(clearanceOf(this.#facts())),
    });
    this.#writeRoutes();
    // Every control plane has a store member. This machine's own is asked first.
    const specs = input === undefined ? [] : machineProcesses(input, [settings.address, ...this.#apiServers.hosts]);
    this.#specs = this.#isInMaintenance() ? maintenanceProcesses(specs, settings) : specs;
    this.supervisor = createSupervisor(this.#specs, files.layout.processesFile);
  }

  async start(onDown: () => void): Promise<void> {
    const { files, settings } = this.#options;
    const { servers } = this.#apiServers;
    const loopback = ownAddress(settings.address);
    if (this.#usesApi()) this.#servers.push(await serveFront(machinePorts.front, () => servers.backends(), loopback));
    // A restore can still be rolled back, so no other machine may hear of its generation.
    if (settings.operation?.kind === "restore") servers.set([`${loopback}:${settings.apiPort}`]);
    else await this.#discovery.listen();
    this.#servers.push(
      await serveControl(files.layout.controlSocket, {
        supervisor: this.supervisor,
        describe: () => this.#describe(),
        nodes: { list: () => [], act: rejectNodeAction },
        routes: trackerRoutes(() => this.#tasks.find(({ tracker }) => tracker !== undefined)?.tracker),
        down: () => this.#end(),
        exit: () => void this.stop().then(onDown),
      }),
    );
    await new Promise<void>((resolve, reject) => this.#startWhenCleared(resolve).then(resolve, reject));
  }

  async stop(): Promise<void> {
    await this.#end();
    this.#discovery.close();
    this.#apiServers.close();
    for (const server of this.#servers) server.close();
    rmSync(this.#options.files.layout.controlSocket, { force: true });
  }

  async #startWhenCleared(onWait: () => void): Promise<void> {
    const { files, settings, say } = this.#options;
    const clearance = await awaitClearance({
      machine: () => Promise.resolve(this.#facts()),
      exchange: () => this.#discovery.findOlderStores(),
      isStopped: () => this.#ended !== undefined,
      onWait: (reason) => {
        if (reason !== this.#waitsFor) say(reason);
        this.#waitsFor = reason;
        onWait();
      },
    });
    this.#waitsFor = undefined;
    this.#haltIf(clearance);
    if (this.#ended !== undefined) return;
    this.supervisor.start();
    if (clearance.run !== "everything") return;
    if (this.#usesApi()) void this.#apiServers.follow(() => clientOf(files));
    const context = {
      files,
      settings,
      supervisor: this.supervisor,
      describe: () => this.#describe(),
      problems: () => this.#problems(),
      apiServers: () => this.#apiServers.servers.addresses,
      say,
    };
    this.#tasks = [
      ...tasksOf(settings).map((start) => start(context)),
      followOwnAddress(this.#options),
      watchDataDirectory(this.#options),
      findSilentNodes(context, (addresses) => this.#discovery.setSilentNodes(addresses)),
    ].filter((task) => task !== undefined);
  }

  /** The agent itself stays, to say why and to tell other machines what it has heard. */
  #haltIf(clearance: Clearance): void {
    if (clearance.run !== "nothing" || this.#ended !== undefined) return;
    this.#halted = clearance.reason;
    this.#options.say(clearance.reason);
    // The store first: an orderly stop would leave it accepting writes until the end.
    for (const { kind, name } of this.#specs) if (kind === "store") void this.supervisor.act("stop", name);
    void this.#end();
  }

  #end(): Promise<void> {
    this.#ended ??= Promise.allSettled(this.#tasks.map(async (task) => task.stop())).then(() => this.supervisor.stop());
    return this.#ended;
  }

  #facts(): MachineFacts {
    return { ...this.#options.facts, newestGeneration: this.#discovery.newestGeneration };
  }

  /** A store-only machine has no credentials for it. */
  #usesApi(): boolean {
    return this.#options.settings.role !== "store";
  }

  #isInMaintenance(): boolean {
    return this.#options.settings.operation?.run === "maintenance";
  }

  #describe(): Promise<MachineReport> {
    const { files, settings } = this.#options;
    const restoring = this.#isInMaintenance()
      ? `keelson ${settings.operation?.takesOver === true ? "takeover" : "restore"} is running, or was interrupted: then run it again`
      : [];
    const ofTasks = this.#ended === undefined ? this.#tasks.flatMap((task) => task.warnings?.() ?? []) : [];
    return describeMachine({
      files,
      settings,
      specs: this.#specs,
      states: this.supervisor.states(),
      apiServers: this.#apiServers.servers.addresses,
      warnings: [this.#halted ?? [], this.#waitsFor ?? [], restoring, ofTasks].flat(),
      backup: this.#tasks.flatMap((task) => task.backupSummary?.() ?? [])[0],
      problems: this.#problems(),
      isHalted: this.#halted !== undefined,
    });
  }

  #problems(): readonly Problem[] {
    const { settings } = this.#options;
    const ofTasks = this.#ended === undefined ? this.#tasks.flatMap((task) => task.problems?.() ?? []) : [];
    const extraArgs = { ...settings.cluster.extraArgs, ...settings.extraArgs };
    return withoutIgnored([...ofTasks, ...checkCrashLoops(this.supervisor.states(), extraArgs)], settings);
  }

  /** NATS servers find each other through those that they are told. */
  #writeRoutes(): void {
    const { input } = this.#options;
    if (input?.natsServer === undefined) return;
    unlessDiskIsFull(() => {
      writeNatsConfig(input, this.#apiServers.hosts);
      writeLogStoreFiles(input, this.#apiServers.hosts);
    });
  }
}

/** The node is the whole machine, this process included. */
function rejectNodeAction(): Promise<never> {
  const text = "this machine is the node: switch the machine off, or stop one of its processes with keelson stop";
  return Promise.reject(new AppError("local.unknown-node", text));
}

async function prepare(files: MachineFiles, settings: MachineSettings): Promise<MachineInput> {
  const images = hasOwnRuntime(settings) ? await ensureImages(files.layout.data("images"), ["pause", "web"]) : [];
  const pause = images.find(({ name }) => name === "pause");
  if (pause !== undefined) {
    await stopLeftRuntime(files);
    unlessDiskIsFull(() =>
      writeRuntimeConfig(files, pause.reference, disabledPartsOf(settings).includes("pod-network")),
    );
  }
  if (settings.role !== "control-plane") return { files, settings, natsServer: undefined, images };
  await renewAlone(files, settings, Date.now()).catch(tolerateFullDisk);
  if (settings.isStandby === true) return { files, settings, natsServer: undefined, images };
  return { files, settings, natsServer: findNatsServer(), metricsDatabase: findMetricsDatabase(), images };
}

/** Throws AppError `machine.not-ready` on a worker that has no certificate yet. */
function clientOf(files: MachineFiles): ApiClient {
  if (!existsSync(files.kubeconfig("kubelet")))
    throw new AppError("machine.not-ready", "this node has no certificate yet");
  return apiOf(files.kubeconfig("kubelet"));
}
