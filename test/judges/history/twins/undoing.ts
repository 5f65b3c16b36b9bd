// The twin that runs the extra command and undoes it. The checks here need no second cluster: they throw if an undo,
// whole or killed, destroys what its plan did not name.
import { textAt } from "@keelson/api";
import { applyUndo, lossId, type UndoClient, type UndoPlan } from "@keelson/undo";
import { namespace } from "./applications.ts";
import { directoryOf, volumesOf } from "./observe.ts";
import { isDeletion, type Script } from "./script.ts";
import type { Course, Twin } from "./twin.ts";
import { keyOf, type Said } from "./verdict.ts";

/** How the undo runs. */
export type Pace = {
  /** After each write, every controller comes to rest. Otherwise they race with the undo. */
  readonly isSlow: boolean;
  /** The undo is killed after this many writes, and run again when the cluster is at rest. */
  readonly killedAfter?: number;
};

/** A cluster after its undo. */
export type Undone = Course &
  Said & {
    /** The writes of the last run of the undo. */
    readonly writes: number;
    /** The last run said "Done." */
    readonly isDone: boolean;
    /** An earlier run was killed. The last one does not repeat the notes on what that had finished. */
    readonly wasKilled: boolean;
  };

type Count = (name: string) => void;

/** Returns the reason instead if the result cannot be compared with the twin's. */
export async function runWithUndo(twin: Twin, pace: Pace, count: Count): Promise<Undone | string> {
  const { cluster, script } = twin;
  const { prelude = [], extra, aftermath = [], later } = script;
  const start = await cluster.api.store.revision();
  await twin.runAll(prelude);
  const since = await cluster.api.store.revision();
  await twin.runAll([extra]);
  const written = await twin.changes(`since=${since}&by=ada`);
  if (written.length === 0) return "nothing to undo";
  await twin.runAll(aftermath);
  const answers = await twin.runAll(later, { hasFields: true });
  const query = script.returnsToTime
    ? `object=namespace/${namespace}&to=${start}`
    : `revision=${cluster.prng.pick(written).revision}`;
  const plan = await planOf(twin, `${query}&deleteData=true`);
  if (plan.destroys.length > 0 && (await planOf(twin, query)).steps.length > 0)
    throw new Error("an older client gets steps that destroy data");
  checkUnrestoredClaims(script, plan);
  const conflict = unexpectedConflict(script, plan);
  if (conflict !== undefined && later.length === 0) throw new Error(`refused: ${conflict}`);
  if (conflict !== undefined && !script.isForced) return "refused";

  const volumes = await volumesOf(cluster);
  const check = await watchLosses(twin, count);
  const plans = [plan];
  let outcome = await apply(twin, plan, pace);
  await check(plans);
  if (outcome === "killed") {
    const second = await planOf(twin, `${query}&deleteData=true`);
    const refusal = unexpectedConflict(script, second);
    if (refusal !== undefined && conflict === undefined) throw new Error(`the second run is refused: ${refusal}`);
    plans.push(second);
    outcome = await apply(twin, second, { isSlow: pace.isSlow });
    await check(plans);
  }
  if (outcome === "killed") throw new Error("an undo that was not killed did not end");
  if (conflict !== undefined) return "forced";
  // The twin has run the earlier deletion, which this undo takes back together with the creation.
  if (prelude.length === 0 && plan.notes.some(({ message }) => message.includes("so it returns to that")))
    return "returned to a deleted object";
  return {
    ...(await twin.finish(answers)),
    ...outcome,
    wasKilled: plans.length > 1,
    notes: plans.flatMap(({ notes }) => notes),
    destroys: plans.flatMap(({ destroys }) => destroys),
    claimOfVolume: new Map(
      volumes.map((one) => [textAt(one, "metadata", "name"), textAt(one, "spec", "claimRef", "name")]),
    ),
  };
}

async function planOf(twin: Twin, query: string): Promise<UndoPlan> {
  return (await twin.ask(`undoplans?${query}&showSecrets=true`)) as unknown as UndoPlan;
}

function unexpectedConflict({ needsForce = false }: Script, { conflicts }: UndoPlan): string | undefined {
  const conflict = conflicts.find(({ isForceable }) => !(needsForce && isForceable));
  return conflict && `${conflict.object} ${conflict.message}`;
}

/** A note must not excuse a claim that the undo should have restored. */
function checkUnrestoredClaims({ earlier, later }: Script, { notes }: UndoPlan): void {
  const deletions = [...earlier, ...later].filter(isDeletion);
  const mayScaleDown = later.some(({ type, text }) => /^(?:scale|deploy)/.test(type) && /\bdb\b/.test(text));
  for (const { type, ref } of notes) {
    if (type !== "incomplete" || ref.resource !== "persistentvolumeclaims") continue;
    if (mayScaleDown && ref.name.startsWith("data-db-")) continue;
    if (!deletions.some(({ isHelm, text }) => (isHelm === true ? text === ref.name : text.includes(keyOf(ref)))))
      throw new Error(`${keyOf(ref)} is not restored, although no other command deleted it`);
  }
}

/** Applies the plan, and waits until the cluster is at rest. A killed undo gets no answer to its last write. */
async function apply(
  twin: Twin,
  plan: UndoPlan,
  { isSlow, killedAfter }: Pace,
): Promise<Pick<Undone, "writes" | "isDone"> | "killed"> {
  const { cluster } = twin;
  const killed = Promise.withResolvers<"killed">();
  const session = `undo ${await cluster.api.store.revision()}`;
  let writes = 0;
  const clientFor = (why: string): UndoClient => ({
    sleep: (ms) => cluster.sleep(ms),
    send: async (method, path, body) => {
      const headers = {
        "user-agent": "keelson/1",
        "keelson-command": "keelson undo",
        "keelson-session": session,
        "keelson-why": why,
        "content-type": method === "PATCH" ? "application/merge-patch+json" : "application/json",
      };
      const answer = await cluster.send({ method, path, body, headers });
      const isDryRun = path.includes("dryRun") || body?.["dryRun"] !== undefined;
      if (method === "GET" || isDryRun || answer.code >= 300) return answer;
      if (++writes === killedAfter) {
        killed.resolve("killed");
        return new Promise(() => undefined);
      }
      if (isSlow) await twin.settle();
      return answer;
    },
  });
  const applying = applyUndo(
    {
      command: "keelson undo",
      clientFor,
      latestRevision: () => cluster.api.store.revision(),
      async *changes(since) {
        yield* await twin.changes(`since=${since}&by=admin`);
      },
      planOf: (revision) => planOf(twin, `revision=${revision}&deleteData=true`),
    },
    plan,
    plan.conflicts.length > 0,
    plan.destroys.map(lossId),
  );
  const applied = await Promise.race([applying, killed.promise]);
  await twin.settle();
  if (applied === "killed") return applied;
  if (!applied.ok) throw new Error(`the undo failed: ${applied.message}`);
  return { writes, isDone: applied.isDone };
}

/** Returns a check that throws if data or an object has gone since this call, and none of the plans said so. */
async function watchLosses(twin: Twin, count: Count): Promise<(plans: readonly UndoPlan[]) => Promise<void>> {
  const { cluster, outside } = twin;
  const volumes = (await volumesOf(cluster)).filter((volume) => !outside.erased.has(directoryOf(volume)));
  const objects = await twin.observe();
  return async (plans) => {
    const destroys = plans.flatMap((plan) => plan.destroys);
    const named = new Set(destroys.map(({ ref }) => keyOf(ref)));
    const left = new Set((await volumesOf(cluster)).map(directoryOf).filter((one) => !outside.erased.has(one)));
    const erased = volumes
      .filter((one) => !left.has(directoryOf(one)))
      .map((one) => textAt(one, "spec", "claimRef", "name"));
    const unnamed = erased.find((claim) => !named.has(`persistentvolumeclaims/${claim}`));
    if (unnamed !== undefined) throw new Error(`the undo erased the volume of ${unnamed} without saying so`);
    const after = await twin.observe();
    for (const step of plans.flatMap(({ steps }) => steps))
      if (step.action === "delete" || (step.action === "update" && step.replacement !== undefined))
        named.add(keyOf(step.ref));
    for (const [key, { values }] of objects)
      if (values !== undefined && !after.has(key) && !named.has(key) && !key.startsWith("persistentvolumeclaims/"))
        throw new Error(`the undo deleted ${key} without saying so`);
    if (destroys.length > 0) count("needed --delete-data");
    if (destroys.some(({ type }) => type === "data") && erased.length === 0) count("warned in vain");
  };
}
