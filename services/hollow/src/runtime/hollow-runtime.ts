// The hollow runtime's state machine: the sandboxes and containers of one node. It is synchronous: `nowMs` (wall clock)
// is an argument, and `advance` must be called at `nextWakeMs`. The RPC layer maps its errors to gRPC statuses.
// Invariant: a container's program runs only while its state is RUNNING.
import { type Behaviour, isHelmTest } from "@keelson/api";
import { text } from "@keelson/base";
import { runsToEndAnnotation } from "@keelson/pods";
import { RpcError, rpcStatus } from "@keelson/ports";
import { criv1 } from "@keelson/wire/external";
import { containersPerNodeMax, pendingLogLinesMax, programStepsPerInstantMax, sandboxesPerNodeMax } from "../limits.ts";
import { configuredBehaviour, type ContainerStart, networkProbeCommand, programOf } from "../program/behaviour.ts";
import type { ProgramWorld } from "../program/program.ts";
import { runCommandLine } from "../program/shell.ts";
import { AddressPool } from "./addresses.ts";
import { type ProcessClient, SimulatedProcess } from "./process.ts";

export type HollowSandbox = {
  readonly id: string;
  readonly config: criv1.PodSandboxConfig;
  readonly createdMs: number;
  readonly ip: string;
  ready: boolean;
};

export type HollowContainer = {
  readonly id: string;
  readonly sandboxId: string;
  readonly config: criv1.ContainerConfig;
  readonly createdMs: number;
  readonly world: ProgramWorld;
  state: number;
  startedMs: number;
  finishedMs: number;
  exitCode: number;
  reason: string;
  message: string;
  /** The main process, while the container runs. */
  process: SimulatedProcess | undefined;
  /** The processes that `kubectl exec` started. */
  readonly execs: Set<SimulatedProcess>;
  /** When the grace period ends and the container is killed; undefined if no stop was requested. */
  killMs: number | undefined;
};

export type HollowEvent = {
  readonly type: number;
  readonly containerId: string;
  readonly sandboxId: string;
  readonly atMs: number;
};
export type LogLine = { readonly path: string; readonly atMs: number; readonly text: string };

export type HollowOptions = {
  readonly podCidr: string;
  /** How long a graceful stop takes. */
  readonly stopDelayMs: number;
  /** A fresh id of 64 hex digits. */
  readonly newId: () => string;
};

export class HollowRuntime {
  readonly sandboxes = new Map<string, HollowSandbox>();
  readonly containers = new Map<string, HollowContainer>();
  /** Normalized names of the images that were pulled. */
  readonly images = new Set<string>();
  readonly #options: HollowOptions;
  #addresses: AddressPool;
  #podCidr: string;
  #events: HollowEvent[] = [];
  #logs: LogLine[] = [];

  constructor(options: HollowOptions) {
    this.#options = options;
    this.#podCidr = options.podCidr;
    this.#addresses = new AddressPool(options.podCidr);
  }

  /** Adopts the pod CIDR from the kubelet, unless pods already use the current one. */
  usePodCidr(cidr: string): void {
    if (cidr === this.#podCidr || cidr === "" || this.sandboxes.size > 0) return;
    this.#podCidr = cidr;
    this.#addresses = new AddressPool(cidr);
  }

  runPodSandbox(config: criv1.PodSandboxConfig, nowMs: number): HollowSandbox {
    if (this.sandboxes.size >= sandboxesPerNodeMax) throw refused("too many sandboxes on this node");
    const onHost = config.linux?.securityContext?.namespaceOptions?.network === criv1.NamespaceMode.NODE;
    const ip = onHost ? "" : this.#addresses.take();
    if (ip === undefined) throw refused(`failed to set up sandbox network: no addresses left in ${this.#podCidr}`);
    const sandbox: HollowSandbox = { id: this.#options.newId(), config, createdMs: nowMs, ip, ready: true };
    this.sandboxes.set(sandbox.id, sandbox);
    this.#emit(criv1.ContainerEventType.CONTAINER_CREATED_EVENT, sandbox.id, sandbox.id, nowMs);
    this.#emit(criv1.ContainerEventType.CONTAINER_STARTED_EVENT, sandbox.id, sandbox.id, nowMs);
    return sandbox;
  }

  /** Kills what still runs in it and frees the address. Stopping twice, or what is gone, is fine. */
  stopPodSandbox(id: string, nowMs: number): void {
    const sandbox = this.sandboxes.get(id);
    if (sandbox === undefined || !sandbox.ready) return;
    for (const container of this.#containersOf(id)) {
      if (container.state === criv1.ContainerState.CONTAINER_RUNNING) this.#exit(container, 137, nowMs);
    }
    sandbox.ready = false;
    this.#addresses.release(sandbox.ip);
    this.#emit(criv1.ContainerEventType.CONTAINER_STOPPED_EVENT, id, id, nowMs);
  }

  removePodSandbox(id: string, nowMs: number): void {
    if (!this.sandboxes.has(id)) return;
    this.stopPodSandbox(id, nowMs);
    for (const container of this.#containersOf(id)) this.removeContainer(container.id, nowMs);
    this.sandboxes.delete(id);
    this.#emit(criv1.ContainerEventType.CONTAINER_DELETED_EVENT, id, id, nowMs);
  }

  createContainer(sandboxId: string, config: criv1.ContainerConfig, nowMs: number): HollowContainer {
    const sandbox = this.sandboxes.get(sandboxId);
    if (sandbox === undefined) throw notFound(`failed to find sandbox id "${sandboxId}"`);
    if (this.containers.size >= containersPerNodeMax) throw refused("too many containers on this node");
    const container: HollowContainer = {
      id: this.#options.newId(),
      sandboxId,
      config,
      createdMs: nowMs,
      world: {
        files: new Map(),
        variables: new Map([
          ["HOSTNAME", sandbox.config.hostname],
          ...config.envs.map(({ key, value }) => [key, value] as const),
        ]),
        hostname: sandbox.config.hostname,
        ignoresTerm: false,
        endsByItself: config.annotations[runsToEndAnnotation] === "true",
        lastCode: 0,
        // A user reads the output of these, and could take silence for success.
        unsimulated:
          config.stdin || config.annotations[runsToEndAnnotation] === "true" || isHelmTest(sandbox.config.annotations)
            ? "report"
            : undefined,
        hasTerminal: config.tty,
      },
      state: criv1.ContainerState.CONTAINER_CREATED,
      startedMs: 0,
      finishedMs: 0,
      exitCode: 0,
      reason: "",
      message: "",
      process: undefined,
      execs: new Set(),
      killMs: undefined,
    };
    this.containers.set(container.id, container);
    this.#emit(criv1.ContainerEventType.CONTAINER_CREATED_EVENT, container.id, sandboxId, nowMs);
    return container;
  }

  startContainer(id: string, nowMs: number): void {
    const container = this.#container(id);
    if (container.state !== criv1.ContainerState.CONTAINER_CREATED) {
      throw new RpcError(rpcStatus.failedPrecondition, `container "${id}" is in state ${container.state}, not created`);
    }
    if (this.sandboxes.get(container.sandboxId)?.ready !== true) {
      throw new RpcError(rpcStatus.failedPrecondition, `sandbox "${container.sandboxId}" is not running`);
    }
    const start = this.#startOf(container);
    const startError = configuredBehaviour(start)?.startError;
    if (startError !== undefined) {
      this.#exit(container, 128, nowMs, { reason: "StartError", message: startError });
      throw new RpcError(rpcStatus.unknown, startError);
    }
    container.state = criv1.ContainerState.CONTAINER_RUNNING;
    container.startedMs = nowMs;
    container.process = new SimulatedProcess(programOf(start, container.world), {
      nowMs,
      hasInput: container.config.stdin,
      onOutput: (bytes, atMs) => this.#log(container, text(bytes), atMs),
    });
    this.#emit(criv1.ContainerEventType.CONTAINER_STARTED_EVENT, id, container.sandboxId, nowMs);
    this.#step(container, nowMs);
  }

  /** Requests a graceful stop. The container exits in a later `advance`, at the latest after the grace period. */
  stopContainer(id: string, graceMs: number, nowMs: number): void {
    const container = this.containers.get(id);
    if (container === undefined || container.state !== criv1.ContainerState.CONTAINER_RUNNING) return;
    if (graceMs <= 0) return this.#exit(container, 137, nowMs);
    const gracefulMs = container.world.ignoresTerm ? graceMs : Math.min(graceMs, this.#options.stopDelayMs);
    const killMs = nowMs + Math.max(0, gracefulMs);
    container.killMs = container.killMs === undefined ? killMs : Math.min(container.killMs, killMs);
    if (container.killMs <= nowMs) this.#stop(container, nowMs);
  }

  removeContainer(id: string, nowMs: number): void {
    const container = this.containers.get(id);
    if (container === undefined) return;
    if (container.state === criv1.ContainerState.CONTAINER_RUNNING) this.#exit(container, 137, nowMs);
    this.containers.delete(id);
    this.#emit(criv1.ContainerEventType.CONTAINER_DELETED_EVENT, id, container.sandboxId, nowMs);
  }

  /**
   * Runs a command in a running container; time that the command would sleep is not waited for, but counts against
   * `timeoutMs` (0: no limit). Throws deadlineExceeded beyond it.
   */
  exec(
    id: string,
    command: readonly string[],
    timeoutMs: number,
  ): { readonly stdout: string; readonly exitCode: number } {
    const container = this.running(id);
    if (command[0] === networkProbeCommand) {
      return { stdout: "", exitCode: configuredBehaviour(this.#startOf(container))?.probeCode ?? 0 };
    }
    const program = runCommandLine(command, execWorld(container));
    let stdout = "";
    let sleptMs = 0;
    for (let steps = 0; steps < programStepsPerInstantMax; steps++) {
      const next = program.next();
      if (next.done === true) return { stdout, exitCode: next.value };
      if (next.value.kind === "output") stdout += text(next.value.bytes);
      if (next.value.kind === "sleep") sleptMs += next.value.ms;
      if (next.value.kind === "forever") sleptMs = Number.POSITIVE_INFINITY;
      if (timeoutMs > 0 && sleptMs > timeoutMs) {
        throw new RpcError(rpcStatus.deadlineExceeded, `command timed out after ${timeoutMs} ms`);
      }
      if (next.value.kind === "forever") break;
    }
    return { stdout, exitCode: 0 };
  }

  /** Starts a user's command in a running container. It takes its first step in the next `advance`. */
  startExec(
    request: Pick<criv1.ExecRequest, "containerId" | "cmd" | "tty">,
    client: ProcessClient,
    nowMs: number,
  ): SimulatedProcess {
    const container = this.running(request.containerId);
    const world: ProgramWorld = { ...execWorld(container), unsimulated: "fail", hasTerminal: request.tty };
    const process = new SimulatedProcess(runCommandLine(request.cmd, world), { nowMs, hasInput: client.hasInput });
    process.clients.add(client);
    container.execs.add(process);
    return process;
  }

  /** Returns the container, or throws unless it is running. */
  running(id: string): HollowContainer {
    const container = this.#container(id);
    if (container.state !== criv1.ContainerState.CONTAINER_RUNNING)
      throw new RpcError(rpcStatus.failedPrecondition, `container "${id}" is not running`);
    return container;
  }

  /** Runs every program up to `nowMs`. */
  advance(nowMs: number): void {
    for (const container of this.containers.values()) {
      if (container.state !== criv1.ContainerState.CONTAINER_RUNNING) continue;
      this.#step(container, nowMs);
      if (
        container.state === criv1.ContainerState.CONTAINER_RUNNING &&
        (container.killMs ?? Number.POSITIVE_INFINITY) <= nowMs
      ) {
        this.#stop(container, nowMs);
      }
    }
  }

  /** When `advance` is due next; undefined when nothing will change by itself. */
  nextWakeMs(): number | undefined {
    let next = Number.POSITIVE_INFINITY;
    for (const container of this.containers.values()) {
      if (container.state !== criv1.ContainerState.CONTAINER_RUNNING) continue;
      next = Math.min(next, container.process?.resumeMs ?? next, container.killMs ?? next);
      for (const { resumeMs } of container.execs) next = Math.min(next, resumeMs);
    }
    return Number.isFinite(next) ? next : undefined;
  }

  takeEvents(): readonly HollowEvent[] {
    const events = this.#events;
    this.#events = [];
    return events;
  }

  takeLogs(): readonly LogLine[] {
    const logs = this.#logs;
    this.#logs = [];
    return logs;
  }

  #step(container: HollowContainer, nowMs: number): void {
    for (const exec of container.execs) {
      const code = exec.resumeMs <= nowMs ? exec.step(nowMs) : undefined;
      if (code === undefined) continue;
      container.execs.delete(exec);
      exec.end(code);
    }
    const { process } = container;
    const code = process !== undefined && process.resumeMs <= nowMs ? process.step(nowMs) : undefined;
    if (code !== undefined) this.#exit(container, code, nowMs);
  }

  #stop(container: HollowContainer, nowMs: number): void {
    const hasCommand = container.config.command.length + container.config.args.length > 0;
    const killed = container.world.ignoresTerm;
    this.#exit(container, killed ? 137 : hasCommand ? 143 : 0, nowMs);
  }

  #exit(
    container: HollowContainer,
    code: number,
    nowMs: number,
    why?: { readonly reason: string; readonly message: string },
  ): void {
    container.state = criv1.ContainerState.CONTAINER_EXITED;
    container.exitCode = code;
    container.finishedMs = nowMs;
    container.startedMs = Math.min(container.startedMs === 0 ? nowMs : container.startedMs, nowMs);
    container.reason = why?.reason ?? (code === 0 ? "Completed" : "Error");
    container.message = why?.message ?? "";
    // As with a real runtime, `attach` ends without an error whatever the exit code, and `exec` is killed.
    container.process?.end(0);
    container.process = undefined;
    for (const exec of container.execs) exec.end(137);
    container.execs.clear();
    container.killMs = undefined;
    this.#emit(criv1.ContainerEventType.CONTAINER_STOPPED_EVENT, container.id, container.sandboxId, nowMs);
  }

  #log(container: HollowContainer, lines: string, nowMs: number): void {
    const directory = this.sandboxes.get(container.sandboxId)?.config.logDirectory ?? "";
    if (directory === "" || container.config.logPath === "" || this.#logs.length >= pendingLogLinesMax) return;
    const path = `${directory}/${container.config.logPath}`;
    for (const line of lines.replace(/\n$/, "").split("\n")) this.#logs.push({ path, atMs: nowMs, text: line });
  }

  /** The behaviour set by the container's annotation or image. */
  behaviourOf(container: HollowContainer): Behaviour | undefined {
    return configuredBehaviour(this.#startOf(container));
  }

  #startOf(container: HollowContainer): ContainerStart {
    const sandbox = this.sandboxes.get(container.sandboxId);
    return {
      name: container.config.metadata?.name ?? "",
      image: container.config.image?.userSpecifiedImage || (container.config.image?.image ?? ""),
      command: container.config.command,
      args: container.config.args,
      stdin: container.config.stdin,
      annotations: { ...sandbox?.config.annotations, ...container.config.annotations },
    };
  }

  #container(id: string): HollowContainer {
    const container = this.containers.get(id);
    if (container === undefined) throw notFound(`an error occurred when try to find container "${id}": not found`);
    return container;
  }

  *#containersOf(sandboxId: string): Iterable<HollowContainer> {
    for (const container of [...this.containers.values()]) if (container.sandboxId === sandboxId) yield container;
  }

  #emit(type: number, containerId: string, sandboxId: string, atMs: number): void {
    this.#events.push({ type, containerId, sandboxId, atMs });
  }
}

/** A command shares its container's files, but has its own variables. */
function execWorld({ world }: HollowContainer): ProgramWorld {
  return {
    ...world,
    variables: new Map(world.variables),
    endsByItself: true,
    lastCode: 0,
    unsimulated: undefined,
    hasTerminal: false,
  };
}

function notFound(message: string): RpcError {
  return new RpcError(rpcStatus.notFound, message);
}

function refused(message: string): RpcError {
  return new RpcError(rpcStatus.resourceExhausted, message);
}
