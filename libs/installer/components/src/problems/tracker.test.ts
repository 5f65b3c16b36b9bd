// Three trackers on a virtual clock tell a receiver of each problem and its end once, through the sender's death, a receiver's
// outage, a lost quorum and a store that takes no writes. A quiet cluster writes nothing.
import { AppError, text } from "@keelson/base";
import { type ProblemLog, storeConditions, type VoterState } from "@keelson/findings/problems";
import type { HttpClient } from "@keelson/ports";
import { createVirtualClock } from "@keelson/sim";
import { expect, test } from "vitest";
import type { NotificationSettings } from "./destinations.ts";
import { ProblemTracker, type SharedLog, type Sharing } from "./tracker.ts";

const names = ["a", "b", "c"];
const remedies = { machineDown: () => "", memberDown: () => "", quorum: "", twoVoters: "" };
const leaseMs = 5_000;

class Cluster {
  readonly clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  readonly trackers = new Map<string, ProblemTracker>();
  /** Cut off from the other machines, but not from the receiver. */
  readonly isolated = new Set<string>();
  /** Such as `firing MachineDown a`. */
  readonly told: string[] = [];
  pings = 0;
  writes = 0;
  isReceiverUp = true;
  isStoreFull = false;
  readonly #settings: NotificationSettings;
  readonly #saved = new Map<string, ProblemLog>();
  #shared: SharedLog = { log: undefined, revision: 0 };
  #lease = { holder: "", untilMs: 0 };

  constructor(kind: "webhook" | "alertmanager" = "webhook") {
    const receiver = { kind, id: "r", sinceMs: 0, url: "http://receiver.test/" };
    this.#settings = { cluster: "c", receiver, heartbeat: { url: "http://switch.test/", everyMs: 10_000 } };
    for (const name of names) this.boot(name);
  }

  boot(name: string): void {
    const tracker = new ProblemTracker({
      clock: this.clock,
      http: this.#http(),
      observer: name,
      saved: this.#saved.get(name),
      save: (log) => this.#saved.set(name, log),
      settings: () => this.#settings,
      sharing: this.#sharing(name),
      observe: () => {
        const own = this.#hasQuorum(name) ? "up" : "leaderless";
        const voters = names.map((other): VoterState => {
          return { name: other, state: this.#reachedBy(name).includes(other) ? own : "unreachable", downMs: 0 };
        });
        const conditions = storeConditions({ observer: name, voters, downMachines: new Set(), remedies });
        return { conditions, isUnseen: () => !this.#hasQuorum(name), unknown: [] };
      },
    });
    this.trackers.set(name, tracker);
  }

  cut(name: string): void {
    this.trackers.get(name)?.stop();
    this.trackers.delete(name);
  }

  /** What the receiver is told in this time, in the order of the alphabet. */
  async during(ms: number): Promise<readonly string[]> {
    const before = this.told.length;
    await this.clock.advance(ms);
    return this.told.slice(before).toSorted();
  }

  /** The titles of each running tracker's incidents. */
  incidents(): readonly string[] {
    return [...this.trackers.values()].map((one) =>
      one
        .incidents()
        .incidents.map(({ title }) => title)
        .join(" | "),
    );
  }

  #reachedBy(name: string): readonly string[] {
    return names.filter(
      (other) => other === name || (this.trackers.has(other) && !this.isolated.has(other) && !this.isolated.has(name)),
    );
  }

  #hasQuorum(name: string): boolean {
    return this.#reachedBy(name).length >= 2;
  }

  #sharing(name: string): Sharing {
    return {
      exchange: async () => {
        const alone = this.#reachedBy(name)[0] === name ? "stand-in" : "bystander";
        if (!this.#hasQuorum(name)) return { role: alone };
        const nowMs = this.clock.monoMs();
        const isVacant = this.#lease.untilMs <= nowMs;
        if (isVacant && this.isStoreFull) return { role: alone, shared: this.#shared };
        if (isVacant || this.#lease.holder === name) this.#lease = { holder: name, untilMs: nowMs + leaseMs };
        return { role: this.#lease.holder === name ? "reporter" : "follower", shared: this.#shared };
      },
      write: async (log, revision) => {
        if (this.isStoreFull || revision !== this.#shared.revision) return undefined;
        this.#shared = { log, revision: ++this.writes };
        return this.writes;
      },
      resign: async () => void (this.#lease = { holder: "", untilMs: 0 }),
    };
  }

  #http(): HttpClient {
    type Notice = { status: string; check: string; object: string };
    type Alert = { endsAt: string; labels: { check: string; object?: string } };
    const origin: HttpClient["origin"] = () => ({
      request: async ({ body }) => {
        if (!this.isReceiverUp) throw new AppError("net.unreachable", "connection refused");
        const sent = body && (JSON.parse(text(body)) as { problems: Notice[] } | Alert[]);
        if (sent === undefined) this.pings++;
        const notices = Array.isArray(sent)
          ? sent.map(({ endsAt, labels }) => ({
              status: Date.parse(endsAt) > this.clock.wallMs() ? "firing" : "resolved",
              object: "",
              ...labels,
            }))
          : (sent?.problems ?? []);
        this.told.push(...notices.map(({ status, check, object }) => `${status} ${check} ${object}`.trim()));
        return { status: 200, headers: {}, body: (async function* () {})(), cancel: () => undefined };
      },
      upgrade: () => expect.unreachable(),
      close: () => undefined,
    });
    return { origin };
  }
}

async function started(kind?: "webhook" | "alertmanager"): Promise<Cluster> {
  const cluster = new Cluster(kind);
  expect(await cluster.during(10_000)).toEqual([]);
  return cluster;
}

test("a quiet cluster writes nothing, and pings once for all its machines", async () => {
  const cluster = await started();
  const { writes, pings } = cluster;
  expect(await cluster.during(600_000)).toEqual([]);
  expect([cluster.writes - writes, cluster.pings - pings]).toEqual([0, 60]);
});

test("a failed sender causes one alert, which the next sender resolves", async () => {
  const cluster = await started();
  cluster.cut("a");
  expect(await cluster.during(15_000)).toEqual(["firing MachineDown a", "firing QuorumAtRisk"]);
  const { pings } = cluster;
  expect(await cluster.during(300_000)).toEqual([]);
  expect(cluster.pings).toBe(pings);
  cluster.boot("a");
  expect(await cluster.during(30_000)).toEqual(["resolved MachineDown a", "resolved QuorumAtRisk"]);
  expect(cluster.incidents()).toEqual(Array(3).fill("the machine a is down or cut off"));
});

test("a lost quorum is told at once, ends nothing else, and is filled in afterwards", async () => {
  const cluster = await started();
  cluster.cut("a");
  await cluster.during(60_000);
  cluster.cut("b");
  expect(await cluster.during(15_000)).toEqual(["firing Quorum"]);
  cluster.cut("c");
  cluster.boot("c");
  expect(await cluster.during(60_000)).toEqual([]);
  cluster.boot("b");
  expect(await cluster.during(30_000)).toEqual(["resolved Quorum"]);
  cluster.boot("a");
  await cluster.during(30_000);
  expect(cluster.incidents()).toEqual(Array(3).fill(expect.stringMatching(/^the store has no quorum[^|]*$/)));
});

test("the alarm of a machine that was only cut off is ended, and is no incident", async () => {
  const cluster = await started();
  cluster.isolated.add("c");
  expect(await cluster.during(60_000)).toEqual(["firing MachineDown c", "firing Quorum", "firing QuorumAtRisk"]);
  cluster.isolated.clear();
  expect(await cluster.during(60_000)).toEqual(["resolved MachineDown c", "resolved Quorum", "resolved QuorumAtRisk"]);
  expect(cluster.incidents()).toEqual(Array(3).fill("the machine c is down or cut off"));
});

test("Alertmanager learns of an outage that it has missed, for long enough to notify its receivers", async () => {
  const cluster = await started("alertmanager");
  cluster.isReceiverUp = false;
  cluster.cut("c");
  await cluster.during(20_000);
  cluster.boot("c");
  await cluster.during(10_000);
  cluster.isReceiverUp = true;
  expect(await cluster.during(35_000)).toEqual(["firing MachineDown c", "firing QuorumAtRisk"]);
  expect(new Set(await cluster.during(60_000))).toEqual(new Set(["resolved MachineDown c", "resolved QuorumAtRisk"]));
});

test("Alertmanager is told of an end again for a quarter of an hour, in case a late request has brought the alert back", async () => {
  const cluster = await started("alertmanager");
  cluster.cut("c");
  await cluster.during(20_000);
  cluster.boot("c");
  expect(await cluster.during(20_000)).toContain("resolved MachineDown c");
  const { writes } = cluster;
  expect(await cluster.during(60_000)).toEqual(["resolved MachineDown c", "resolved QuorumAtRisk"]);
  await cluster.during(900_000);
  expect(await cluster.during(120_000)).toEqual([]);
  expect(cluster.writes).toBe(writes);
});

test("a receiver that stays down is a problem, which ends when it is back", async () => {
  const cluster = await started();
  cluster.isReceiverUp = false;
  cluster.cut("c");
  await cluster.during(120_000);
  expect(
    cluster.trackers
      .get("b")
      ?.list()
      .problems.map(({ check }) => check),
  ).toContain("Notifications");
  cluster.isReceiverUp = true;
  cluster.boot("c");
  await cluster.during(120_000);
  expect(cluster.trackers.get("b")?.list().problems).toEqual([]);
});

test("a store that takes no writes keeps no problem from being told or listed", async () => {
  const cluster = await started();
  cluster.isStoreFull = true;
  cluster.cut("c");
  expect(await cluster.during(60_000)).toEqual(["firing MachineDown c", "firing QuorumAtRisk"]);
  expect(cluster.trackers.get("b")?.list().problems).toHaveLength(2);
  cluster.isStoreFull = false;
  expect(await cluster.during(60_000)).toEqual([]);
  expect(cluster.incidents()).toEqual(Array(2).fill("the machine c is down or cut off"));
});

test("a machine that is cut off does not bring back an alert that the others have ended", async () => {
  const cluster = await started("alertmanager");
  cluster.cut("b");
  await cluster.during(30_000);
  cluster.isolated.add("c");
  cluster.boot("b");
  await cluster.during(300_000);
  cluster.isolated.clear();
  await cluster.during(120_000);
  const last = new Map(cluster.told.map((notice) => [notice.replace(/^\w+ /, ""), notice]));
  expect([...last.values()].filter((notice) => notice.startsWith("firing"))).toEqual([]);
});
