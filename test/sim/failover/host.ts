// A machine without its programs: power, clocks, processes, containers, and the kernel's two tables for fenced failover.
import { fenceLeaseMs, fenceWaitMs } from "@keelson/api";
import type { Prng } from "@keelson/base";
import type { LeaseRules, WitnessRules } from "@keelson/netrules";
import type { Clock, OwnedScope } from "@keelson/ports";
import { createScope } from "@keelson/process";
import { createMemoryDisk, SimProcess } from "@keelson/sim";
import type { SimContext } from "../store/context.ts";
import type { FailoverOptions } from "./options.ts";

export type FailoverContext = SimContext<FailoverOptions>;

/** A process, with its machine's clocks. */
export type Program = {
  readonly process: SimProcess;
  readonly clock: Clock;
  readonly prng: Prng;
  readonly scope: OwnedScope;
};

/** A pod's sandbox, and whether its container runs. */
export type Sandbox = { readonly podName: string; readonly ip: string; readonly volume?: string; isRunning: boolean };

/** What a power cut loses. Times are those of the machine's monotonic clock. */
type Memory = {
  readonly sandboxes: Map<string, Sandbox>;
  /** When each ticket ends. */
  readonly tickets: Map<number, number>;
  leaseRules?: LeaseRules | undefined;
  witnessTable?:
    | { rules: WitnessRules; readonly createdMs: number; readonly stampedMs: Map<string, number> }
    | undefined;
};

export class Host {
  readonly name: string;
  readonly address: string;
  readonly disk = createMemoryDisk();
  readonly #context: FailoverContext;
  readonly #rate: number;
  readonly #processes = new Set<SimProcess>();
  memory: Memory = { sandboxes: new Map(), tickets: new Map() };
  boots = 0;
  wallOffsetMs = 0;
  #kernel: Program | undefined;
  #isPaused = false;
  /** Since when the monotonic clock has stood still, and for how long it did before. */
  #suspendedAtMs: number | undefined;
  #suspendedMs = 0;

  constructor(context: FailoverContext, name: string, index: number) {
    this.name = name;
    this.address = `10.0.0.${index + 1}`;
    this.#context = context;
    this.#rate = 1 + context.options.drift * context.prng.fork(`drift ${name}`).pick([-1, 1]);
  }

  get isOn(): boolean {
    return this.#kernel !== undefined;
  }

  /** Whether its kernel and its containers run. */
  get isAwake(): boolean {
    return this.isOn && !this.#isPaused;
  }

  monoMs(): number {
    return ((this.#suspendedAtMs ?? this.#context.scheduler.nowMs) - this.#suspendedMs) * this.#rate;
  }

  wallMs(): number {
    return 1_700_000_000_000 + Math.floor(this.#context.scheduler.nowMs + this.wallOffsetMs);
  }

  powerOn(): void {
    this.boots++;
    this.#kernel = this.spawn("kernel");
  }

  powerOff(): void {
    this.resume();
    for (const process of this.#processes) process.kill();
    this.#kernel = undefined;
    this.memory = { sandboxes: new Map(), tickets: new Map() };
    this.disk.crash(this.#context.prng.fork(`crash ${this.name} ${this.boots}`));
  }

  /** The wall clock always counts the pause. The monotonic one does not if the machine is suspended. */
  pause({ isSuspended }: { readonly isSuspended: boolean }): void {
    this.#isPaused = true;
    if (isSuspended) this.#suspendedAtMs = this.#context.scheduler.nowMs;
    for (const process of this.#processes) process.pause();
  }

  resume(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    this.#suspendedMs += this.#context.scheduler.nowMs - (this.#suspendedAtMs ?? this.#context.scheduler.nowMs);
    this.#suspendedAtMs = undefined;
    for (const process of this.#processes) process.resume();
  }

  spawn(what: string): Program {
    const context = this.#context;
    const number = context.ticket();
    const prng = context.prng.fork(`process ${number}`);
    const fail = (_where: unknown, error: unknown): void =>
      context.violation(`${what} on ${this.name} failed: ${error instanceof Error ? error.stack : String(error)}`);
    const options = { scheduler: context.scheduler, prng, host: this.name, number, wallOffsetMs: () => 0 };
    const process = new SimProcess({ ...options, onUncaught: fail });
    this.#processes.add(process);
    process.onEnd(() => this.#processes.delete(process));
    if (this.#isPaused) process.pause();
    const clock: Clock = {
      ...process.clock,
      monoMs: () => this.monoMs(),
      wallMs: () => this.wallMs(),
      after: (delayMs, callback) => process.clock.after(delayMs / this.#rate, callback),
    };
    return { process, clock, prng, scope: createScope(what, { clock, onFailure: fail }) };
  }

  /** Runs a command such as `nft`. It takes effect even if its caller is frozen or killed meanwhile. */
  command<T>({ process, prng }: Program, effect: () => T): Promise<T> {
    const delayMs = (): number => prng.float() * this.#context.options.latencyMs;
    return new Promise((resolve) => {
      this.#kernel?.process.wake("work", delayMs(), () => {
        const result = effect();
        process.wake("work", delayMs(), () => resolve(result));
      });
    });
  }

  startTicket(id: number): void {
    const { tickets } = this.memory;
    for (const [other, endMs] of tickets) if (endMs <= this.monoMs()) tickets.delete(other);
    tickets.set(id, this.monoMs() + fenceLeaseMs);
  }

  /** Whether the kernel passes the traffic of a pod's address. */
  passes(ip: string): boolean {
    const { leaseRules, tickets } = this.memory;
    if (this.#context.options.withoutFence || leaseRules?.addresses.includes(ip) !== true) return true;
    const { ticket } = leaseRules;
    return ticket !== undefined && this.monoMs() < (tickets.get(ticket.id) ?? 0) && this.wallMs() < ticket.untilWallMs;
  }

  writeWitnessRules(rules: WitnessRules | undefined): void {
    const { witnessTable = { createdMs: this.monoMs(), stampedMs: new Map<string, number>() } } = this.memory;
    this.memory.witnessTable = rules && { ...witnessTable, rules };
  }

  /** Takes a request for a stamp, and returns whether the reply has one. */
  stamp(node: string): boolean {
    const { witnessTable } = this.memory;
    if (witnessTable?.rules.nodes.includes(node) !== true) return false;
    witnessTable.stampedMs.set(node, this.monoMs());
    return true;
  }

  hasRecentStamp(node: string): boolean {
    const { createdMs = Infinity, stampedMs } = this.memory.witnessTable ?? {};
    return this.monoMs() < Math.max(createdMs, stampedMs?.get(node) ?? -Infinity) + fenceWaitMs;
  }
}
