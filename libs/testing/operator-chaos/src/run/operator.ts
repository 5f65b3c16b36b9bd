// The operator's process during one run. As a kubelet would, it starts the process again whenever it has ended.
import { AppError, backoffMs } from "@keelson/base";
import { restartMsMax, restartMsMin, startMsMax } from "../limits.ts";
import type { Program } from "./programs.ts";

export type OperatorWorld = {
  readonly start: () => Program;
  /** Whether the process that was started last has sent a request. */
  readonly hasConnected: () => boolean;
  /** Ends what is left of the last process: its requests and its Leases. */
  readonly beforeRestart: () => Promise<void>;
};

export class Operator {
  /** How it ended, each time that it did so without being killed. */
  readonly exits: string[] = [];
  readonly #world: OperatorWorld;
  #program: Program | undefined;
  #wasKilled = false;
  #hasEverConnected = false;
  #startedAtMs = 0;
  #restartAtMs: number | undefined;

  constructor(world: OperatorWorld) {
    this.#world = world;
  }

  get pid(): number | undefined {
    return this.#program?.ending === undefined ? this.#program?.pid : undefined;
  }

  get isUp(): boolean {
    return this.pid !== undefined && !this.#wasKilled && this.#world.hasConnected();
  }

  async kill(): Promise<void> {
    this.#wasKilled = true;
    await this.#program?.kill();
  }

  /** Throws AppError `chaos.operator` if a process sends no request, or the first one ends without having sent any. */
  async supervise(nowMs: number): Promise<void> {
    const program = this.#program;
    if (program === undefined) return this.#start(nowMs);
    this.#hasEverConnected ||= this.#world.hasConnected();
    const { ending } = program;
    const fail = (problem: string): AppError =>
      new AppError("chaos.operator", `the operator ${problem}${program.logTail()}`);
    if (ending !== undefined && !this.#hasEverConnected) throw fail(ending.text);
    if (ending === undefined && !this.#world.hasConnected() && nowMs - this.#startedAtMs > startMsMax)
      throw fail("sent no request to the cluster in KUBECONFIG");
    if (ending === undefined) return;
    if (!this.#wasKilled && this.#restartAtMs === undefined) {
      this.#restartAtMs = nowMs + backoffMs(this.exits.length + 1, restartMsMin, restartMsMax);
      this.exits.push(`${ending.text}${program.logTail()}`);
    }
    if (nowMs < (this.#restartAtMs ?? 0)) return;
    await this.#world.beforeRestart();
    this.#start(nowMs);
  }

  #start(nowMs: number): void {
    this.#program = this.#world.start();
    this.#startedAtMs = nowMs;
    this.#wasKilled = false;
    this.#restartAtMs = undefined;
  }
}
