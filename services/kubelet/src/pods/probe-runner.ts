// Runs a pod's probes, with one loop per probe and container for the container's lifetime. Exec probes go through the
// runtime; the others use the pod's network.
import type { Container, Probe } from "@keelson/api";
import { text } from "@keelson/base";
import { RpcError, rpcStatus, type Scope } from "@keelson/ports";
import {
  afterProbe,
  initialProbeState,
  postStartState,
  probed,
  probesOf,
  wantsRestart,
  type PodMemory,
  type ProbeKind,
  type RuntimeContainer,
} from "@keelson/pods";
import { describeFailure } from "../cri/rpc-errors.ts";
import { probeOutputMax } from "../limits.ts";
import type { ProbeResult, ProbeTarget } from "../prober/contract.ts";
import type { ExecutorHost, ExecutorWorld } from "./executor-world.ts";
import { note } from "./pod-events.ts";

type Target = {
  readonly container: Container;
  readonly running: RuntimeContainer;
  readonly kind: ProbeKind;
  readonly probe: Probe;
};

export class ProbeRunner {
  readonly #world: ExecutorWorld;
  readonly #host: ExecutorHost;
  /** `container id/kind` of the loops that were started; none is started twice for one container. */
  readonly #loops = new Set<string>();

  constructor(world: ExecutorWorld, host: ExecutorHost) {
    this.#world = world;
    this.#host = host;
  }

  /** Starts the loops of containers that began to run and have finished their postStart hook. */
  follow(scope: Scope): void {
    const { spec } = this.#host.pod;
    for (const id of this.#loops)
      if (!this.#host.runtimePod().containers.some((item) => id.startsWith(item.id))) this.#loops.delete(id);
    for (const container of [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])]) {
      for (const { kind, probe } of probesOf(container)) {
        const running = this.#host
          .runtimePod()
          .containers.find((item) => item.name === container.name && item.phase === "running");
        if (running === undefined || this.#loops.has(`${running.id}/${kind}`)) continue;
        if (postStartState(this.#memory(), running) !== undefined) continue;
        const id = `${running.id}/${kind}`;
        this.#loops.add(id);
        scope.run("probe", () => this.#loop(scope, { container, running, kind, probe }));
      }
    }
  }

  async #loop(scope: Scope, target: Target): Promise<void> {
    const { clock } = this.#world;
    const { kind, probe, running } = target;
    // An adopted container keeps its earlier results.
    const { ready, started } = this.#memory().probes.get(running.id) ?? {};
    if (kind === "startup" && started === true) return;
    let state = initialProbeState(kind);
    if (kind === "readiness" && ready === true) state = { ...state, passing: true };
    const firstMs = running.startedMs + (probe.initialDelaySeconds ?? 0) * 1000;
    await scope.sleep(Math.max(0, firstMs - clock.wallMs()));
    while (!scope.stopped && this.#isRunning(running.id)) {
      if (this.#mayProbe(target)) {
        const result = await this.#probe(target);
        if (scope.stopped || !this.#isRunning(running.id)) return;
        if (result.warning !== undefined)
          note(this.#world, this.#host, "Warning", "ProbeWarning", result.warning, target.container);
        const before = state;
        if (result.passed !== undefined) state = afterProbe(state, result.passed, probe);
        if (result.passed === false)
          note(
            this.#world,
            this.#host,
            "Warning",
            "Unhealthy",
            `${capital(kind)} probe failed: ${result.output}`,
            target.container,
          );
        if (before.passing !== state.passing || before.last === undefined)
          this.#recordEvent(target, { passing: state.passing });
        if (wantsRestart(kind, state, probe)) return this.#recordEvent(target, { passing: false, restart: true });
        if (kind === "startup" && state.passing) return;
      }
      // Poll quickly while waiting for the startup probe; this is cheap, since no probe runs.
      await scope.sleep(this.#mayProbe(target) ? Math.max(1, probe.periodSeconds ?? 10) * 1000 : 250);
    }
  }

  /** Liveness and readiness wait for the startup probe. */
  #mayProbe({ container, running, kind }: Target): boolean {
    if (kind === "startup" || container.startupProbe === undefined) return true;
    return this.#memory().probes.get(running.id)?.started === true;
  }

  #recordEvent({ kind, running }: Target, verdict: { readonly passing: boolean; readonly restart?: boolean }): void {
    const view =
      verdict.restart === true
        ? { failedLiveness: kind }
        : kind === "readiness"
          ? { ready: verdict.passing }
          : kind === "startup"
            ? { started: verdict.passing }
            : {};
    this.#host.setMemory(probed(this.#memory(), running.id, view));
    this.#host.wake();
  }

  #memory(): PodMemory {
    return this.#host.memory();
  }

  #isRunning(id: string): boolean {
    return this.#host.runtimePod().containers.some((item) => item.id === id && item.phase === "running");
  }

  async #probe(target: Target): Promise<ProbeResult> {
    const { container, probe, running } = target;
    const { prober } = this.#world;
    const timeoutMs = Math.max(1, probe.timeoutSeconds ?? 1) * 1000;
    const { pod } = this.#host;
    const where: ProbeTarget = { pod, runtime: this.#host.runtimePod(), container, containerId: running.id };
    try {
      if (probe.exec !== undefined) return await this.#exec(running.id, probe.exec.command ?? [], timeoutMs);
      if (probe.httpGet !== undefined) return await prober.http(where, probe.httpGet, timeoutMs);
      if (probe.grpc !== undefined)
        return await prober.grpc(where, { port: probe.grpc.port, service: probe.grpc.service ?? "" }, timeoutMs);
      const { host, port = 0 } = probe.tcpSocket ?? {};
      return await prober.tcp(where, { host, port }, timeoutMs);
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      // A runtime error is not a probe failure, unless the command timed out.
      const late = error.status === rpcStatus.deadlineExceeded;
      return {
        passed: late ? false : undefined,
        output: late ? `command timed out after ${timeoutMs / 1000}s` : describeFailure(error),
      };
    }
  }

  async #exec(containerId: string, command: readonly string[], timeoutMs: number): Promise<ProbeResult> {
    const answer = await this.#world.runtime.execSync(containerId, command, Math.ceil(timeoutMs / 1000));
    const output = (text(answer.stdout) + text(answer.stderr)).slice(0, probeOutputMax);
    return { passed: answer.exitCode === 0, output };
  }
}

function capital(kind: ProbeKind): string {
  return kind.charAt(0).toUpperCase() + kind.slice(1);
}
