// Proves that a recovery which is rejected names the machine with the newest data, and advises nothing that erases any.
import { expect, test } from "vitest";
import type { RunningStore } from "../ports.ts";
import { obstacleAmongSurvivors, type Recovery } from "./survivors.ts";

const kinds = ["control-plane", "store-only", "standby"] as const;

function store(address: string, kind: RunningStore["kind"], revision: number): RunningStore {
  return { address, kind, revision, hasLeader: false };
}

/** The command runs on the machine `here`. `stalled` are voters that do not tell their revision. */
function advice(recovery: Recovery, stores: readonly RunningStore[], stalled: readonly string[] = []) {
  const voters = stores.filter(({ address, kind }) => address !== "here" && kind !== "standby");
  const runningControlPlanes = [...voters.map(({ address }) => address), ...stalled];
  return obstacleAmongSurvivors({ recovery, address: "here", runningControlPlanes, stores })?.reason;
}

test("a takeover beside a control plane that is as new sends the operator there", () => {
  expect(advice("takeover", [store("here", "standby", 7), store("cp", "control-plane", 7)])).toMatch(
    /go on with cp, which has revision 7 .* run keelson restore --force-new-cluster there$/,
  );
});

test("a control plane that is behind the standby is only stopped", () => {
  expect(advice("takeover", [store("here", "standby", 7), store("cp", "control-plane", 3)])).toContain(
    "stop the others (systemctl stop keelson) and run this command again",
  );
});

test("the data of a store-only machine are brought here, since it lacks the keys", () => {
  expect(advice("takeover", [store("here", "standby", 7), store("third", "store-only", 8)])).toMatch(
    /go on with third.*keelson backup FILE there.*keelson restore FILE here/,
  );
});

test("a standby is an obstacle only if it is ahead, and never to restoring a backup", () => {
  const stores = [store("here", "control-plane", 7), store("far", "standby", 8)];
  expect(advice("own-data", stores)).toMatch(/go on with far.*keelson takeover there/);
  expect(advice("backup", stores)).toBeUndefined();
  expect(advice("own-data", [store("here", "control-plane", 7), store("far", "standby", 7)])).toBeUndefined();
});

test("a store with a leader needs no recovery", () => {
  const leading = { ...store("cp", "control-plane", 9), hasLeader: true };
  expect(advice("takeover", [store("here", "standby", 7), leading])).toContain("nothing has to be recovered");
});

test("no machine is chosen while a member has not told its revision", () => {
  const stores = [store("here", "standby", 7), store("cp", "control-plane", 3)];
  expect(advice("takeover", stores, ["slow"])).toContain("compare the store's revision");
  expect(advice("takeover", stores.slice(1))).toContain("compare the store's revision");
});

test("whichever machines are left, the advice leads to the highest revision and to no reset", () => {
  const others = (address: string) => kinds.flatMap((kind) => [1, 2, 3].map((at) => store(address, kind, at)));
  for (const recovery of ["takeover", "own-data"] as const)
    for (const a of others("a"))
      for (const b of others("b")) {
        const stores = [store("here", recovery === "takeover" ? "standby" : "control-plane", 2), a, b];
        const text = advice(recovery, stores) ?? "";
        const chosen = /go on with (\w+)/.exec(text)?.[1] ?? "here";
        expect(stores.find(({ address }) => address === chosen)?.revision).toBe(Math.max(2, a.revision, b.revision));
        expect(text).not.toContain("reset");
      }
  expect(advice("backup", [store("cp", "control-plane", 1)])).not.toContain("reset");
});
