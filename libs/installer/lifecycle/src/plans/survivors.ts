// Rejects a recovery while other store members of the cluster run, and says which machine to go on with. That is the one
// with the newest data. The advice erases nothing: a machine is only stopped until the recovery has succeeded.
import { reject, type Rejection } from "../plan.ts";
import type { RunningStore, Survey } from "../ports.ts";

/** The commands `takeover`, `restore --force-new-cluster`, and `restore` with a backup. */
export type Recovery = "takeover" | "own-data" | "backup";

export type SurvivorFacts = Pick<Survey, "runningControlPlanes" | "stores"> & {
  readonly recovery: Recovery;
  /** This machine's address. */
  readonly address: string;
};

const stopCommand = "systemctl stop keelson";

/** Returns undefined if the recovery may begin. */
export function obstacleAmongSurvivors(facts: SurvivorFacts): Rejection | undefined {
  const { recovery, address, runningControlPlanes: voters, stores = [] } = facts;
  const own = stores.find((store) => store.address === address);
  const others = stores.filter((store) => store !== own);
  const newest = newestOf(others);
  if (voters.length === 0) {
    // Only standbys are left. They do not make a second cluster, but the recovery would stop them for good.
    if (recovery === "backup" || own === undefined || newest === undefined || newest.revision <= own.revision)
      return undefined;
    return reject(
      "machine.not-alone",
      `${comparison(newest, own)}: ${goOnWith(newest)}. To do without its later writes, stop it and run this command again`,
    );
  }
  const running = `the cluster is still running at ${voters.join(", ")}`;
  const command = recovery === "takeover" ? "takeover" : "restore";
  return reject(
    "machine.not-alone",
    `${running}, and a ${command} would make a second one. ${adviceFor(facts, own, others)}`,
  );
}

function adviceFor(
  { recovery, runningControlPlanes }: SurvivorFacts,
  own: RunningStore | undefined,
  others: readonly RunningStore[],
): string {
  if (recovery === "backup")
    return `Its data may be newer than the backup. To replace them, save them with keelson backup, stop those machines (${stopCommand}), and run this command again`;
  if (others.some(({ kind, hasLeader }) => hasLeader && kind !== "standby"))
    return "Its store has a leader, so nothing has to be recovered: keelson status shows what keeps this machine from it";
  const ifLost = "If the machines that are down can be started, do that. If they are lost for good";
  const newest = newestOf(others);
  // A member that does not answer, such as this machine's, may have any revision.
  const isAnyUnknown = runningControlPlanes.some((voter) => !others.some(({ address }) => address === voter));
  if (own === undefined || newest === undefined || isAnyUnknown)
    return `${ifLost}, compare the store's revision in keelson status on the machines that are left. Stop all but the one with the highest (${stopCommand}). On that one, run keelson restore --force-new-cluster, or keelson takeover if it is a standby`;
  const isOwnPreferred = recovery === "own-data" || newest.kind !== "control-plane";
  if (own.revision > newest.revision || (own.revision === newest.revision && isOwnPreferred))
    return `${ifLost}, stop the others (${stopCommand}) and run this command again: none that answers has newer data than this machine (revision ${own.revision})`;
  return `${ifLost}, ${comparison(newest, own)}: ${goOnWith(newest)}`;
}

/** Of several with the same revision, a control plane needs the fewest steps. */
function newestOf(stores: readonly RunningStore[]): RunningStore | undefined {
  const rankOf = ({ kind }: RunningStore): number => ["control-plane", "standby", "store-only"].indexOf(kind);
  return stores.toSorted((a, b) => b.revision - a.revision || rankOf(a) - rankOf(b))[0];
}

function comparison(newest: RunningStore, own: RunningStore): string {
  return `go on with ${newest.address}, which has revision ${newest.revision} (this machine has ${own.revision})`;
}

function goOnWith({ kind }: RunningStore): string {
  if (kind === "store-only")
    return `run keelson backup FILE there, stop all other machines with a store member (${stopCommand}), and run keelson restore FILE here`;
  const command = kind === "standby" ? "keelson takeover" : "keelson restore --force-new-cluster";
  return `stop the other machines with a store member (${stopCommand}), and run ${command} there`;
}
