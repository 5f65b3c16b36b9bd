// One child process: started, probed, and restarted with back-off when it exits, unless it was stopped on purpose.
import type { ChildProcess } from "node:child_process";
import { dirname } from "node:path";
import { requireFreeSpace, writeWhole } from "@keelson/adapters/node";
import { AppError, messageOf } from "@keelson/base";
import { Deadline, whenPassed } from "./deadline.ts";
import { journalTagOf, fatalMessage, spawnLogged } from "./logs/process-output.ts";
import { probe } from "./probes.ts";
import type { ProcessSpec, ProcessState } from "./process-spec.ts";

const restartDelaysMs = [250, 500, 1_000, 2_000, 5_000] as const;
/** A run at least this long counts as healthy: the next restart is quick again. */
const healthyRunMs = 10_000;
const readyPollMs = 50;
/** A slow starter is probed less often: on a busy machine each probe slows it further. */
const readyPollGrowth = 1.1;
const readyPollMsMax = 200;
/** The longest wait for a dependency; then the process starts anyway. */
const dependencyWaitMsMax = 5_000;
/** An exit needs no probe. API servers are probed more often, because the load balancer goes by the result. */
const steadyPollMs = 5_000;
const balancedPollMs = 1_000;
/** A process that answers slowly is ready all the same. */
const probeTimeoutMs = 30_000;
/** A ready API server is given this many times its last answer's duration, so that a hang soon ends its traffic. */
const balancedSlowdownMax = 10;
const freeBytesMin = 64 * 1024 * 1024;
const stopGraceMs = 6_000;
/** So many exits are a crash loop, unless the process stayed ready for `stableMs` after one of them. */
const crashLoopExits = 3;
const stableMs = 60_000;

export class SupervisedProcess {
  #spec: ProcessSpec;
  readonly #onChange: () => void;
  readonly #mustWait: () => boolean | "must";
  #child: ChildProcess | undefined;
  #killed: ChildProcess | undefined;
  #exited: Promise<void> = Promise.resolve();
  #ready = false;
  #wanted = false;
  #paused = false;
  #restarts = 0;
  #stops = 0;
  #quickFailures = 0;
  #lastExit: string | undefined;
  /** Exits that nobody asked for, since it last ran stably. */
  #crashes = { count: 0, last: "" };
  #restartTimer: NodeJS.Timeout | undefined;
  /** Replaces the usual delay of the next restart. */
  #holdMs: number | undefined;
  #probeNow: () => void = () => undefined;

  /** `mustWait`: no instance of its dependency is ready yet; `"must"` when it cannot start without it. */
  constructor(spec: ProcessSpec, onChange: () => void, mustWait: () => boolean | "must" = () => false) {
    this.#spec = spec;
    this.#onChange = onChange;
    this.#mustWait = mustWait;
  }

  get spec(): ProcessSpec {
    return this.#spec;
  }

  /** Takes effect at the next start. */
  respec(spec: ProcessSpec): void {
    this.#spec = spec;
  }

  get state(): ProcessState {
    const { name, kind, node, address, logFile } = this.spec;
    return {
      name,
      kind,
      node,
      address,
      logFile,
      journalTag: journalTagOf(this.spec),
      pid: this.#child?.pid,
      alive: this.#child !== undefined,
      ready: this.#ready,
      stopped: !this.#wanted,
      paused: this.#paused,
      restarts: this.#restarts,
      lastExit: this.#lastExit,
      crashLoop: this.#wanted && this.#crashes.count >= crashLoopExits ? this.#crashes.last : undefined,
    };
  }

  start(): void {
    // To end a hold is to restart early.
    if (this.#wanted && this.#child === undefined && this.#holdMs !== undefined) this.#restarts++;
    this.#holdMs = undefined;
    this.#wanted = true;
    clearTimeout(this.#restartTimer);
    if (this.#child === undefined) this.#spawnAfterDependencies(performance.now() + dependencyWaitMsMax);
  }

  /** SIGTERM, then SIGKILL after a grace period; stays down until `start`. */
  async stop(): Promise<void> {
    this.#wanted = false;
    this.#stops++;
    clearTimeout(this.#restartTimer);
    if (this.#paused) this.resume();
    const child = this.#child;
    if (child === undefined) return;
    child.kill("SIGTERM");
    const grace = new Deadline(stopGraceMs + (this.#spec.drainMs ?? 0));
    const cancel = whenPassed(
      grace,
      () => child.kill("SIGKILL"),
      () => [child.pid],
    );
    await this.#exited;
    cancel();
  }

  /** Like `stop` and `start`, but a `stop` before it or in between wins. */
  async restart(): Promise<void> {
    if (!this.#wanted) return;
    const stopping = this.stop();
    const stops = this.#stops;
    await stopping;
    if (this.#stops === stops) this.start();
  }

  /** SIGKILL; the supervisor restarts it like any crash. With `holdMs`, it does so only after that long, or at `start`. */
  kill(holdMs?: number): void {
    if (this.#child !== undefined) this.#holdMs = holdMs;
    this.#paused = false;
    this.#killed = this.#child;
    this.#child?.kill("SIGKILL");
  }

  pause(): void {
    this.#paused = this.#child?.kill("SIGSTOP") ?? false;
    this.#ready = false;
    this.#probeNow();
    this.#onChange();
  }

  resume(): void {
    this.#child?.kill("SIGCONT");
    this.#paused = false;
    this.#probeNow();
    this.#onChange();
  }

  #spawn(): void {
    const startedAt = performance.now();
    writeConfigFiles(this.spec);
    const { command, args, argsAtStart } = this.spec;
    // A separate process group, so that Ctrl-C reaches only the supervisor, which stops its children in order.
    const child = spawnLogged(this.spec, { command, args: argsAtStart?.(args) ?? args }, true);
    this.#child = child;
    this.#lastExit = undefined;
    this.#exited = new Promise((resolve) => {
      const ended = (how: string): void => {
        if (this.#child !== child) return;
        this.#child = undefined;
        this.#ready = false;
        this.#paused = false;
        this.#lastExit = how;
        if (this.#wanted && child !== this.#killed) this.#crashes = { count: this.#crashes.count + 1, last: how };
        resolve();
        if (this.#wanted) this.#scheduleRestart(performance.now() - startedAt);
        this.#onChange();
      };
      child.once("error", (error) => ended(`could not start: ${error.message}`));
      child.once("exit", async (code, signal) => {
        const reason = code === 0 || code === null ? "" : await fatalMessage(this.spec, child.pid);
        ended(signal === null ? `exit code ${code}${reason}` : `signal ${signal}`);
      });
    });
    void this.#watch(child);
    this.#onChange();
  }

  #scheduleRestart(ranMs: number): void {
    this.#quickFailures = ranMs >= healthyRunMs ? 0 : this.#quickFailures + 1;
    const delay = this.#holdMs ?? restartDelaysMs[Math.min(this.#quickFailures, restartDelaysMs.length - 1)];
    this.#restartTimer = setTimeout(() => {
      this.#holdMs = undefined;
      this.#restarts++;
      this.#spawnAfterDependencies(performance.now() + dependencyWaitMsMax);
    }, delay);
  }

  /** When everything starts at once, dependencies get the CPU first. */
  #spawnAfterDependencies(deadline: number): void {
    const wait = this.#mustWait();
    if (wait === false || (wait === true && performance.now() > deadline)) this.#spawn();
    else this.#restartTimer = setTimeout(() => this.#spawnAfterDependencies(deadline), readyPollMs);
  }

  /** False when a command failed: it is retried after the next probe. */
  async #runPostStart(): Promise<boolean> {
    for (const command of this.spec.postStart ?? []) {
      const child = spawnLogged(this.spec, command);
      const code = await new Promise((resolve) => child.once("error", resolve).once("exit", resolve));
      if (code !== 0) return false;
    }
    return true;
  }

  async #watch(child: ChildProcess): Promise<void> {
    let hasRunPostStart = false;
    let waitMs = readyPollMs;
    let timeoutMs = probeTimeoutMs;
    let unreadyAtMs = performance.now();
    const isBalanced = this.#spec.kind === "apiserver" && this.#spec.isOnlyBackend !== true;
    while (this.#child === child) {
      const askedMs = performance.now();
      let ready = !this.#paused && (await probe(this.spec.probe, timeoutMs)) && !this.#paused;
      const expectedMs = Math.max(balancedPollMs, (performance.now() - askedMs) * balancedSlowdownMax);
      timeoutMs = ready && isBalanced ? Math.min(Math.ceil(expectedMs), probeTimeoutMs) : probeTimeoutMs;
      if (ready && !hasRunPostStart) {
        hasRunPostStart = await this.#runPostStart();
        // Those that wait for this process may be the ones that free the disk.
        ready = hasRunPostStart || isDiskFull(this.spec);
      }
      if (this.#child !== child) return;
      if (!ready) unreadyAtMs = performance.now();
      else if (performance.now() - unreadyAtMs >= stableMs) this.#crashes = { count: 0, last: "" };
      if (ready !== this.#ready) {
        this.#ready = ready;
        this.#onChange();
      }
      waitMs = ready ? readyPollMs : Math.min(waitMs * readyPollGrowth, readyPollMsMax);
      const steadyMs = isBalanced ? balancedPollMs : steadyPollMs;
      await this.#pauseProbing(ready ? steadyMs : waitMs);
    }
  }

  #pauseProbing(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, ms).unref();
      this.#probeNow = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }
}

/** Of its data directory. */
function isDiskFull({ logFile }: ProcessSpec): boolean {
  try {
    requireFreeSpace(dirname(logFile), freeBytesMin);
    return false;
  } catch (error) {
    return error instanceof AppError && error.code === "disk.full";
  }
}

/** A failure must not end the supervisor. The process then reads the previous file, or exits and is restarted. */
function writeConfigFiles({ configFiles = {} }: ProcessSpec): void {
  for (const [path, text] of Object.entries(configFiles)) {
    try {
      writeWhole(path, text);
    } catch (error) {
      process.stderr.write(`cannot write ${path}: ${messageOf(error)}\n`);
    }
  }
}
