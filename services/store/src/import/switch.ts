// The switch: a two-phase commit over all members of the new cluster, which any one of them coordinates.
//   1. It waits until etcd has taken no write for the quiet period.
//   2. It reads etcd's revision. Every member stops there and completes its comparison.
//   3. It sends the leases, users and roles to the members, and checks that etcd has not changed meanwhile. If it has, or
//      anything has failed, the members follow etcd again, and nothing is lost.
//   4. Every member completes its data directory. Then it checks etcd once more, since it cannot lock writers out.
import { AppError, messageOf, toHex } from "@keelson/base";
import type { Entropy } from "@keelson/ports";
import { leastDetail } from "./last-events.ts";
import { catchUpMs, switchAttemptsMax } from "./limits.ts";
import type { Agreement, Participant, SwitchResult } from "./protocol.ts";
import { type ImportParts, QuietPeriod } from "./quiet-period.ts";
import { emptiedLeaseOf } from "./recent-writes.ts";
import { type ImportSource, quoteKey, type SourceRevision } from "./source.ts";

export type Coordinator = ImportParts & {
  readonly entropy: Entropy;
  /** All members by name, including `own`. */
  readonly members: ReadonlyMap<string, Participant>;
  readonly checkV2Keys: () => Promise<string | undefined>;
};

/** Throws an AppError. After `import.late-write` and `import.uncertain` members have switched, and after any other none has. */
export async function coordinateSwitch(
  coordinator: Coordinator,
  { quietMs, isCancelled }: { readonly quietMs: number; readonly isCancelled: () => boolean },
): Promise<SwitchResult> {
  const members = [...coordinator.members.values()];
  const requireCaller = (): void => {
    if (isCancelled()) throw new AppError("import.not-ready", "the switch was interrupted, and the imports go on");
  };
  await requireReady(coordinator);
  const v2Warning = await coordinator.checkV2Keys();
  const quiet = new QuietPeriod(coordinator, quietMs);
  await quiet.wait(isCancelled);
  for (let attempts = 0; attempts < switchAttemptsMax; attempts++) {
    requireCaller();
    const attempt = toHex(coordinator.entropy.bytes(8));
    let end: Agreement | undefined;
    try {
      const staged = await prepareAll(coordinator, { attempt, quiet });
      requireCaller();
      end = staged;
    } finally {
      // A member that misses this call goes on after its timeout.
      if (end === undefined) await Promise.allSettled(members.map((member) => member.abort({ attempt })));
    }
    if (end === undefined) continue;
    await commitAll(coordinator, { attempt });
    await requireNoLateWrite(coordinator, end);
    return {
      revision: end.revision,
      keys: coordinator.own.state.keyCount,
      leases: end.leases.length,
      users: end.auth.users.length,
      roles: end.auth.roles.length,
      members: members.length,
      warnings: [v2Warning, lastEventsWarning(end)].filter((warning) => warning !== undefined),
    };
  }
  throw await quiet.brokenBy(`a lease ended during each of ${switchAttemptsMax} attempts`);
}

/** Revision 1 is that of an empty store, and has no events. */
function lastEventsWarning({ revision, lastEvents }: Agreement): string | undefined {
  if (lastEvents !== "none" || revision === 1) return undefined;
  return `etcd no longer has the events of revision ${revision}, so a watch from that revision gets none, there or in the store. Restart clients that may have missed it`;
}

async function requireReady({ own, members }: Coordinator): Promise<void> {
  const expected = await own.status();
  const check = async ([name, member]: readonly [string, Participant]): Promise<void> => {
    const status = await member.status({});
    const notReady = (problem: string): AppError =>
      new AppError("import.not-ready", `the import of ${name} ${problem}`);
    if (status.release !== expected.release) throw notReady(`is of release ${status.release}, not ${expected.release}`);
    if (status.clusterId !== expected.clusterId || status.name !== name)
      throw notReady("has another --initial-cluster or --initial-cluster-token");
    if (status.phase !== "ready") throw notReady(`is ${status.phase}, not ready`);
    if (status.sourceId !== expected.sourceId) throw notReady("reads another etcd cluster");
  };
  await Promise.all([...members].map(check));
}

/** Returns undefined if only the ends of leases have changed etcd meanwhile. Nobody can stop those. */
async function prepareAll(
  coordinator: Coordinator,
  { attempt, quiet }: { readonly attempt: string; readonly quiet: QuietPeriod },
): Promise<Agreement | undefined> {
  const { source, own } = coordinator;
  const auth = await own.snapshots.currentAuth();
  const revision = await source.revision();
  const results = await callAll(coordinator, (member) => member.prepare({ attempt, revision }));
  await quiet.requireUnbroken();
  const prepared = results.filter((result) => result !== null);
  // A member of etcd lists leases without asking its leader, so its list may lack one that a key has.
  const leases = await source.leases([...(await source.leaseIds()), ...own.state.leaseIds]);
  const negative = leases.find(({ id }) => id < 0n);
  if (negative !== undefined)
    throw new AppError("import.not-ready", `the lease ID ${negative.id} is not positive: revoke that lease`);
  const resources = [...new Set(prepared.flatMap((result) => result.resources))];
  const lastEvents = leastDetail(prepared.map((result) => result.lastEvents));
  const agreement = { revision, lastEvents, leases, auth, resources };
  const areAllPrepared = prepared.length === results.length;
  if (areAllPrepared) await callAll(coordinator, (member) => member.stage({ attempt, agreement }));
  const since = await changesSince(coordinator, agreement);
  if (since.write !== undefined) throw await quiet.brokenBy(since.write);
  return since.revision === revision && areAllPrepared ? agreement : undefined;
}

/** Fails only when all calls have ended, so that an abort cannot overtake one of them. */
async function callAll<T>({ members }: Coordinator, call: (member: Participant) => Promise<T>): Promise<T[]> {
  const calls = [...members.values()].map(call);
  await Promise.allSettled(calls);
  return Promise.all(calls);
}

async function commitAll({ members }: Coordinator, request: Parameters<Participant["commit"]>[0]): Promise<void> {
  const problems: string[] = [];
  await Promise.all(
    [...members].map(([name, member]) =>
      member.commit(request).catch((error: unknown) => problems.push(`${name}: ${messageOf(error)}`)),
    ),
  );
  if (problems.length === 0) return;
  const outcome = `${members.size - problems.length} of ${members.size} members have confirmed the switch`;
  throw new AppError("import.uncertain", `${outcome} (${problems.join("; ")}). ${startOver}`);
}

async function requireNoLateWrite(coordinator: Coordinator, end: Agreement): Promise<void> {
  const switched = `the members switched at revision ${end.revision}`;
  const { write } = await changesSince(coordinator, end).catch((cause: unknown) => {
    const problem = `${switched}, but it is unknown whether etcd took a later write: ${messageOf(cause)}`;
    throw new AppError("import.uncertain", problem, { cause });
  });
  if (write !== undefined)
    throw new AppError("import.late-write", `${switched}, and lack a later write to etcd: ${write}. ${startOver}`);
}

/** Returns etcd's revision, and describes a write that `end` lacks. The end of a lease does not count as one. */
async function changesSince(
  coordinator: Coordinator,
  end: Agreement,
): Promise<{ readonly revision: number; readonly write: string | undefined }> {
  const { source, own } = coordinator;
  const known = new Set(end.leases.map(({ id }) => id));
  const [ids, hasAuthChanged] = await Promise.all([source.leaseIds(), own.snapshots.hasAuthChanged(end.auth)]);
  const [granted] = await source.leases(ids.filter((id) => !known.has(id)));
  const revision = await source.revision();
  const write = revision === end.revision ? undefined : await findWrite(coordinator, { after: end.revision, revision });
  if (write !== undefined) return { revision, write };
  if (granted !== undefined) return { revision, write: `the lease ${granted.id.toString(16)} was granted` };
  return { revision, write: hasAuthChanged === true ? "users or roles have changed" : undefined };
}

/** Describes the first revision up to `revision` that is not the end of a lease. */
async function findWrite(
  { scope: parent, source }: Coordinator,
  { after, revision }: { readonly after: number; readonly revision: number },
): Promise<string | undefined> {
  const scope = parent.child("find-write");
  let found: string | undefined = `its revision went from ${after} to ${revision}`;
  const following = source.follow(scope, after + 1, async (change) => {
    const [key] = change.events.flatMap(({ kv }) => kv?.key ?? []);
    if (key !== undefined && !(await isEndOfLease(source, change)))
      found = `revision ${change.revision} changed ${quoteKey(key)}`;
    else if (change.revision < revision) return;
    else found = undefined;
    await scope.stop();
  });
  await Promise.race([following, scope.sleep(catchUpMs)]).finally(() => scope.stop());
  return found;
}

async function isEndOfLease(source: ImportSource, change: SourceRevision): Promise<boolean> {
  const lease = emptiedLeaseOf(change);
  return lease !== 0n && (await source.leases([lease])).length === 0;
}

const startOver = "Keep the clients on etcd, stop the new members, remove their data directories, and import again";
