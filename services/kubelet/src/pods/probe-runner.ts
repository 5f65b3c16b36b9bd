// Runs a pod's probes, with one loop per probe and container for the container's lifetime. Exec probes go through the
// runtime; the others use the pod's network.
import { type Container, isTerminating, type Probe } from "@keelson/api";
import { text } from "@keelson/base";
import { RpcError, rpcStatus, type Scope } from "@keelson/ports";
import {
  afterProbe,
  expandReferences,
  initialProbeState,
  type PodMemory,
  postStartState,
  probed,
  type ProbeKind,
  probesOf,
  type RuntimeContainer,
  wantsRestart,
} from "@keelson/pods";
import { describeFailure } from "../cri/rpc-errors.ts";
import { probeOutputMax } from "../limits.ts";
import type { ProbeCount } from "../metrics/probe-counts.ts";
import type { ProbeResult, ProbeTarget } from "../prober/contract.ts";
import type { ExecutorHost, ExecutorWorld } from "./executor-world.ts";
import { note } from "./pod-events.ts";

type Target = {
  readonly container: Container;
  readonly running: RuntimeContainer;
  readonly kind: ProbeKind;
  readonly probe: Probe;
  readonly count: ProbeCount;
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
        const count = this.#world.metrics.probes.open(this.#host.pod, container.name, kind);
        scope.run("probe", () => this.#loop(scope, { container, running, kind, probe, count }).finally(count.remove));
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
    // The start is in the future if the clock has been set back since.
    const ageMs = Math.max(0, clock.wallMs() - running.startedMs);
    await scope.sleep(Math.max(0, (probe.initialDelaySeconds ?? 0) * 1000 - ageMs));
    while (!scope.stopped && this.#isRunning(running.id)) {
      // A pod that is being stopped gets its whole grace period.
      if (kind === "liveness" && isTerminating(this.#host.pod)) return;
      const isDue = this.#mayProbe(target) && !this.#isPaused();
      if (isDue) {
        const result = await this.#probe(target);
        if (scope.stopped || !this.#isRunning(running.id)) return;
        if (result.passed !== true && this.#isPaused()) continue;
        target.count.add(result.passed);
        this.#reportResult(target, result);
        const before = state;
        if (result.passed !== undefined) state = afterProbe(state, result.passed, probe);
        if (before.passing !== state.passing || before.last === undefined)
          this.#remember(target, { passing: state.passing });
        if (wantsRestart(kind, state, probe)) return this.#remember(target, { passing: false, restart: true });
        if (kind === "startup" && state.passing) return;
      }
      // Poll quickly while waiting for the startup probe; this is cheap, since no probe runs.
      await scope.sleep(isDue ? Math.max(1, probe.periodSeconds ?? 10) * 1000 : 250);
    }
  }

  #reportResult({ container, kind }: Target, { passed, isError = false, output, warning }: ProbeResult): void {
    const say = (reason: string, message: string): void =>
      note(this.#world, this.#host, "Warning", reason, `${capital(kind)} probe ${message}`, container);
    if (warning !== undefined) say("ProbeWarning", `warning: ${warning.slice(0, probeOutputMax)}`);
    if (passed === true) return;
    const outcome = passed === undefined ? "unknown" : "failure";
    const what = passed === false && !isError ? "failed" : `errored and resulted in ${outcome} state`;
    say("Unhealthy", `${what}: ${output.slice(0, probeOutputMax)}`);
  }

  /** Liveness and readiness wait for the startup probe. */
  #mayProbe({ container, running, kind }: Target): boolean {
    if (kind === "startup" || container.startupProbe === undefined) return true;
    return this.#memory().probes.get(running.id)?.started === true;
  }

  /** A container must not be restarted because its node's fence holds its traffic back. */
  #isPaused(): boolean {
    return this.#world.fence?.isPaused(this.#host.pod.metadata?.uid ?? "") === true;
  }

  #remember({ kind, running }: Target, verdict: { readonly passing: boolean; readonly restart?: boolean }): void {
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
      if (probe.exec !== undefined) return await this.#exec(running.id, commandOf(container, probe), timeoutMs);
      if (probe.httpGet !== undefined) return await prober.http(where, probe.httpGet, timeoutMs);
      if (probe.grpc !== undefined)
        return await prober.grpc(where, { port: probe.grpc.port, service: probe.grpc.service ?? "" }, timeoutMs);
      const { host, port = 0 } = probe.tcpSocket ?? {};
      return await prober.tcp(where, { host, port }, timeoutMs);
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      // A runtime error is not a probe failure, unless the command timed out.
      const late = error.status === rpcStatus.deadlineExceeded;
      if (!late) return { passed: undefined, output: describeFailure(error) };
      const command = JSON.stringify(commandOf(container, probe).join(" "));
      return { passed: false, output: `command timed out: ${command} timed out after ${timeoutMs / 1000}s` };
    }
  }

  async #exec(containerId: string, command: readonly string[], timeoutMs: number): Promise<ProbeResult> {
    const answer = await this.#world.runtime.execSync(containerId, command, Math.ceil(timeoutMs / 1000));
    const output = (text(answer.stdout) + text(answer.stderr)).slice(0, probeOutputMax);
    return { passed: answer.exitCode === 0, output };
  }
}

/** As upstream, only literal values are known here: a variable with `valueFrom` expands to nothing. */
function commandOf({ env = [] }: Container, { exec }: Probe): readonly string[] {
  const literals = new Map(env.map(({ name, value = "" }) => [name, value]));
  return (exec?.command ?? []).map((word) => expandReferences(word, literals));
}

function capital(kind: ProbeKind): string {
  return kind.charAt(0).toUpperCase() + kind.slice(1);
}
