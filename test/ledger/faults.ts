// The ledger on real processes: each round injects every fault once, one after the other, under all workloads.
import { setTimeout as sleep } from "node:timers/promises";
import { createPrng, type Prng } from "@keelson/base";
import { workloadNames } from "@keelson/operator-chaos";
import { ControlPlane, members, pauseProcess, type Programs } from "./control-plane.ts";
import { apiservers, type TrafficResult, underTraffic } from "./traffic.ts";

export type FaultRun = {
  readonly programs: Programs;
  readonly seed: number;
  readonly rounds: number;
  /** How long a paused process stands still. */
  readonly pauseMs: number;
  readonly tell?: (line: string) => void;
};

/** A fault has ended when its promise resolves. */
type Fault = (plane: ControlPlane, prng: Prng, pauseMs: number) => Promise<void>;

/** A relay holds bytes back for this long, and then discards them with their connections. */
const lossMs = 200;

const faults: Readonly<Record<string, Fault>> = {
  "lose the store's responses": (plane) => loseInTurn(plane, "store", "responses"),
  "lose requests to the store": (plane) => loseInTurn(plane, "store", "requests"),
  "kill the leader": async (plane) => killMember(plane, await plane.leader()),
  "pause a member": (plane, prng, pauseMs) => pauseProcess(plane.member(prng.pick(members)), pauseMs),
  "pause the leader": async (plane, _prng, pauseMs) => pauseProcess(plane.member(await plane.leader()), pauseMs),
  "kill a member": (plane, prng) => killMember(plane, prng.pick(members)),
  "pause an API server": (plane, prng, pauseMs) => pauseProcess(plane.apiserver(prng.pick(apiservers)), pauseMs),
  "lose the API servers' responses": (plane) => loseInTurn(plane, "api", "responses"),
  "lose requests to the API servers": (plane) => loseInTurn(plane, "api", "requests"),
  "kill an API server": async (plane, prng) => {
    const victim = prng.pick(apiservers);
    await plane.endApiserver(victim, "SIGKILL");
    await plane.startApiserver(victim);
  },
};

export function runFaults({ programs, seed, rounds, pauseMs, tell }: FaultRun): Promise<TrafficResult> {
  const prng = createPrng(seed);
  return ControlPlane.during({ programs, apiservers, hasRelays: true }, (plane) =>
    underTraffic(plane, { seed, workloads: workloadNames }, async (recovered) => {
      for (let round = 1; round <= rounds; round++) {
        for (const [name, inject] of Object.entries(faults)) {
          tell?.(`round ${round}: ${name}`);
          await inject(plane, prng, pauseMs);
          await recovered();
        }
      }
    }),
  );
}

async function killMember(plane: ControlPlane, member: number): Promise<void> {
  await plane.store.end(member, "SIGKILL");
  await plane.startMember(member);
}

/** Strikes each server in turn, so that a client that fails over is struck again. */
async function loseInTurn(
  { relays }: ControlPlane,
  kind: "store" | "api",
  lost: "requests" | "responses",
): Promise<void> {
  for (const number of kind === "store" ? members : apiservers) {
    const server = `${kind}-${number}`;
    if (lost === "requests") relays.block("client", server);
    else relays.block(server, "client");
    await sleep(lossMs);
    relays.reset("client", server);
    relays.heal();
  }
}
