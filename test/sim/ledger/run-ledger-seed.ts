// Runs one seed of the ledger: the control plane starts, the writers run under faults and then without, and what they
// were told is compared with the revisions that the members applied.
import { textAt } from "@keelson/api";
import { Ledger, type LedgerChange, workloadNames } from "@keelson/operator-chaos";
import { ClusterContext } from "../cluster/cluster-context.ts";
import { pass, runWorld, type WorldResult } from "../run-world.ts";
import type { SeedHow } from "../worlds.ts";
import { ControlPlane } from "./control-plane.ts";
import { MessageFaults } from "./message-faults.ts";
import { generateLedgerOptions, hostOptionsOf, ledgerFaults, type LedgerSimOptions } from "./options.ts";
import { ProcessFaults } from "./process-faults.ts";

/** What a large batch of seeds must have produced. */
export const ledgerDimensions: readonly string[] = [
  ...ledgerFaults.map((fault) => `fault ${fault}`),
  ...workloadNames.filter((name) => name !== "swap").flatMap((name) => [`${name} accepted`, `${name} unknown`]),
  ...["session calls", "session calls refused"],
  ...[403, 404, 409, 422, 429, 500].map((status) => `status ${status}`),
];

/** Each phase without faults must end within this time. */
const livenessMs = 30_000;
/** An API server tries to reach the store for at least this long. */
const storePatienceMs = 14_000;

export async function runLedgerSeed(
  seed: number,
  how: SeedHow = { narrowed: {} },
): Promise<WorldResult<LedgerSimOptions>> {
  const options = { ...generateLedgerOptions(seed), ...how.narrowed };
  const hostOptions = hostOptionsOf(options);
  const tell = how.tell ?? (() => undefined);
  const result = await runWorld({
    seed: `ledger-${seed}`,
    options: hostOptions,
    contextOf: (parts) => new ClusterContext(hostOptions, { ...parts, tell }, how),
    live: (context) => live(context, options),
  });
  return { ...result, options };
}

async function live(context: ClusterContext, options: LedgerSimOptions): Promise<void> {
  const { scheduler } = context;
  const messages = new MessageFaults(context, options);
  const plane = new ControlPlane(context, options, messages);
  const processes = new ProcessFaults(context, options, plane);
  const until = async (what: string, isDone: () => boolean): Promise<void> => {
    await pass(context, scheduler.nowMs + livenessMs, isDone);
    if (!isDone()) throw new Error(`the run ended before ${what}`);
    context.story(`${what} after ${scheduler.events} events`);
  };
  const asClient = async <T>(what: string, work: () => Promise<T>): Promise<T> => {
    const { promise, resolve } = Promise.withResolvers<T>();
    let isDone = false;
    plane.clientProcess.wake("work", 0, () => resolve(work().finally(() => (isDone = true))));
    const [result] = await Promise.all([promise, until(what, () => isDone)]);
    return result;
  };

  for (const member of plane.members) member.start();
  // One after the other, so that only the first creates the system objects.
  for (const apiserver of plane.apiservers) {
    apiserver.start();
    await until(`${apiserver.name} was ready`, () => apiserver.problems.length === 0);
  }
  const { workloads, thinkMs } = options;
  const traffic = { namespace: "default", seed: String(options.seed), workloads, thinkMs };
  const ledger = await asClient("the writers started", () => Ledger.start({ ...plane.connectClients(), ...traffic }));

  messages.onStoreWrite = () => processes.strikeIfDue();
  messages.isActive = true;
  await pass(context, scheduler.nowMs + options.safetyMs, () => ledger.requests.length >= options.writes);
  messages.isActive = false;
  processes.heal();
  const faultsEndedMs = scheduler.nowMs;
  context.story(`healed after ${scheduler.events} events`);

  const hasRecovered = (): boolean => {
    const last = ledger.requests.at(-1);
    return last?.outcome === "accepted" && last.sentMs > faultsEndedMs;
  };
  await pass(context, faultsEndedMs + livenessMs, hasRecovered);
  const isStuck = !hasRecovered();
  await asClient("every request had ended", () => ledger.stop());
  await until("the members had caught up", () => scheduler.nowMs > messages.lastEndMs && plane.haveMembersCaughtUp);
  report(context, ledger, plane.changesAfter(ledger.startRevision));
  if (isStuck) context.violation(`no write was accepted within ${livenessMs} ms after the faults had ended`);
  if (options.withoutSessions.length === 0) checkNoServerErrors(context, ledger);
}

/** With sessions, an API server finds out what became of a write unless the store stays unavailable. */
function checkNoServerErrors(context: ClusterContext, { requests }: Ledger): void {
  const failed = requests.find(({ status, sentMs, endedMs }) => status >= 500 && endedMs - sentMs < storePatienceMs);
  if (failed === undefined) return;
  const { what, id, status, response } = failed;
  context.violation(`needless error: ${what} (${id}) got ${status}: ${textAt(response, "message")}`);
}

function report(context: ClusterContext, ledger: Ledger, changes: readonly LedgerChange[]): void {
  for (const { id, what, workload, outcome, status, sentMs, endedMs } of ledger.requests) {
    context.count(`${workload} ${outcome}`);
    context.count(`status ${status}`);
    context.story(`${id} from ${sentMs.toFixed(0)} to ${endedMs.toFixed(0)} ms: ${what}: ${status}`);
  }
  for (const { revision, resource, name, request, object } of changes) {
    if (context.historyOf === undefined || !`${resource}/${name}`.includes(context.historyOf)) continue;
    context.story(
      `revision ${revision} by ${request || "nobody"}: ${resource}/${name} ${JSON.stringify(object ?? null)}`,
    );
  }
  // One fault often breaks an invariant for many revisions, so only the first finding of each kind is shown.
  const kinds = Map.groupBy(ledger.judge(changes).findings, ({ workload, rule }) => `${workload}: ${rule}`);
  for (const [kind, [first]] of kinds) context.violation(`${kind}: ${first?.message}`);
}
