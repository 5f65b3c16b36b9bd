// A run of the ledger: writers that compete for a few objects, and the comparison of what they were told with the log.
// Time, randomness and connections are passed in, so the same code runs in the simulator and against a real cluster.
import { resources } from "@keelson/api";
import { createPrng, must } from "@keelson/base";
import { type ApiTransport, collectionPath } from "@keelson/control";
import type { Clock } from "@keelson/ports";
import type { LedgerChange, LedgerRequest, LedgerVerdict, RequestOutcome } from "./contract.ts";
import { judgeLog } from "./judge.ts";
import { requestsMax, writersPerWorkload } from "./limits.ts";
import { createWorkload, harmlessWorkloads, type OtherClients, type WorkloadName } from "./workloads/catalogue.ts";
import type { Workload } from "./workloads/workload.ts";
import { type Journal, requestIdPrefix, resourceVersionOf, Writer } from "./writer.ts";

export type LedgerOptions = OtherClients & {
  /** The writers of each workload are spread over these. */
  readonly transports: readonly ApiTransport[];
  readonly clock: Clock;
  /** A namespace that no earlier run has used. The caller creates and deletes it. */
  readonly namespace: string;
  readonly seed: string;
  /** A writer's mean pause between two steps. */
  readonly thinkMs: number;
  /** By default those that write only ConfigMaps in the namespace, without finalizers. */
  readonly workloads?: readonly WorkloadName[];
};

export class Ledger {
  /** All changes of this run come after this revision. */
  readonly startRevision: number;
  readonly #journal: Journal;
  readonly #workloads: ReadonlyMap<string, Workload>;
  #loops: Promise<PromiseSettledResult<void>[]> = Promise.resolve([]);
  #preparations = 0;
  #isStopped = false;

  /** Creates the workloads' objects and starts the writers. Throws AppError if the cluster does not let it. */
  static async start(options: LedgerOptions): Promise<Ledger> {
    const transport = must(options.transports[0], "the ledger has a transport");
    const list = await transport.call("GET", collectionPath(resources.configmaps, options.namespace));
    const ledger = new Ledger(options, resourceVersionOf(list));
    await ledger.#start(options);
    return ledger;
  }

  private constructor(options: LedgerOptions, startRevision: number) {
    const { clock, namespace, workloads = harmlessWorkloads } = options;
    let sent = 0;
    const nextId = (): string => `${requestIdPrefix}${startRevision}-${++sent}`;
    this.startRevision = startRevision;
    this.#journal = { clock, namespace, requests: [], nextId, knownRevision: startRevision };
    this.#workloads = new Map(workloads.map((name) => [name, createWorkload(name, options)]));
  }

  /** The API writes that have ended so far, in that order. */
  get requests(): readonly LedgerRequest[] {
    return this.#journal.requests;
  }

  /** Resolves when every open request has ended. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const loop of await this.#loops) if (loop.status === "rejected") throw loop.reason;
  }

  /** `changes` is the log after `startRevision`, oldest first, read after `stop` has resolved. */
  judge(changes: readonly LedgerChange[]): LedgerVerdict {
    const { requests } = this;
    const findings = judgeLog({ requests, changes, workloads: this.#workloads });
    if (!requests.slice(this.#preparations).some(({ outcome }) => outcome === "accepted"))
      findings.push({ rule: "no-traffic", workload: "all", message: "no write was accepted, so nothing was shown" });
    const count = (wanted: RequestOutcome): number => requests.filter(({ outcome }) => outcome === wanted).length;
    return {
      accepted: count("accepted"),
      refused: count("refused"),
      unknown: count("unknown"),
      changes: changes.length,
      slowestMs: requests.reduce((slowest, { sentMs, endedMs }) => Math.max(slowest, endedMs - sentMs), 0),
      findings,
    };
  }

  async #start({ transports, seed, thinkMs }: LedgerOptions): Promise<void> {
    const loops: (() => Promise<void>)[] = [];
    for (const [name, workload] of this.#workloads) {
      for (let number = 0; number < writersPerWorkload; number++) {
        const transport = must(transports[loops.length % transports.length], "the index is in range");
        const prng = createPrng(`${seed}/${name}/${number}`);
        const writer = new Writer(this.#journal, { workload: name, transport, prng });
        await workload.prepare?.(writer);
        loops.push(() => this.#write(workload, writer, thinkMs));
      }
    }
    this.#preparations = this.requests.length;
    this.#loops = Promise.allSettled(loops.map((loop) => loop()));
  }

  async #write(workload: Workload, writer: Writer, thinkMs: number): Promise<void> {
    while (!this.#isStopped && this.requests.length < requestsMax) {
      await workload.step(writer);
      await writer.sleep(writer.prng.float() * 2 * thinkMs);
    }
  }
}
