// One control plane's campaign for the floating IP: stand by, win the lease, hold the address, release both. It follows the
// rules of `tenure.ts` and reaches the world only through ports.
import { messageOf } from "@keelson/base";
import type { Health } from "../load-balancer/ask-api-server.ts";
import { newTenure, review, type Round } from "./tenure.ts";

const standbyPollMs = 250;
/** The address lives for 2 s. A renewal that times out after 1 s, as in a store election, leaves time for another. */
const renewEveryMs = 700;
const retryMs = 100;
const probeEveryMs = 1_000;
/** One slow response does not justify closing every client's connection. */
const unwellProbesMax = 2;
/** A machine that cannot add the address leaves the lease to the others for this long. */
const backOffMs = 5_000;

/** Every call is bounded in time, and rejects when the store does not answer. */
export interface FloatingLease {
  isVacant(): Promise<boolean>;
  /** The lease's ID; undefined when another machine was faster. */
  acquire(): Promise<bigint | undefined>;
  /** False when the lease has expired, or the key is no longer attached to it. */
  renew(id: bigint): Promise<boolean>;
  revoke(id: bigint): Promise<void>;
}

export interface FloatingAddress {
  /** Adds the address or extends its lifetime. */
  add(lifetimeSeconds: number): Promise<void>;
  /** Resolves also when it was not there. */
  remove(): Promise<void>;
  announce(): Promise<void>;
}

export type CampaignWorld = {
  readonly lease: FloatingLease;
  readonly address: FloatingAddress;
  readonly askApiServer: () => Promise<Health>;
  readonly monoMs: () => number;
  /** Resolves early once the campaign is to stop. */
  readonly pause: (ms: number) => Promise<void>;
  readonly isStopped: () => boolean;
  /** What an operator should know; undefined once it is over. */
  readonly onProblem: (text: string | undefined) => void;
};

/** Resolves once stopped, with the address and the lease released. Never rejects. */
export async function campaign(world: CampaignWorld): Promise<void> {
  while (!world.isStopped()) {
    const won = await tryToWin(world);
    let pauseMs = standbyPollMs;
    if (won !== undefined) {
      try {
        await hold(world, won);
      } catch (error) {
        world.onProblem(messageOf(error));
        pauseMs = backOffMs;
      }
      await release(world, won.id);
    }
    await world.pause(pauseMs);
  }
}

type Won = { readonly id: bigint; readonly startedMs: number };

async function tryToWin({ lease, askApiServer, monoMs }: CampaignWorld): Promise<Won | undefined> {
  try {
    if (!(await lease.isVacant()) || (await askApiServer()) !== "ready") return undefined;
    const startedMs = monoMs();
    const id = await lease.acquire();
    return id === undefined ? undefined : { id, startedMs };
  } catch {
    return undefined; // the store has no quorum or is starting; a key that was written after all expires with its lease
  }
}

/** Resolves when the address must be given up. The probes run apart, so that a slow one does not delay a renewal. */
async function hold(world: CampaignWorld, won: Won): Promise<void> {
  let isOver = false;
  let wake: () => void = () => undefined;
  const whileHolding: CampaignWorld = {
    ...world,
    isStopped: () => isOver || world.isStopped(),
    pause: (ms) =>
      new Promise((resolve) => {
        wake = resolve;
        if (isOver) resolve();
        else void world.pause(ms).then(resolve);
      }),
  };
  // Not awaited: its last probe must not delay the release.
  void untilApiServerFails({ ...whileHolding, pause: world.pause }).then(() => {
    isOver = true;
    wake();
  });
  try {
    await keepRenewing(whileHolding, won);
  } finally {
    isOver = true;
  }
}

/** Resolves also once stopped. */
async function untilApiServerFails({ askApiServer, monoMs, pause, isStopped }: CampaignWorld): Promise<void> {
  let unwellProbes = 0;
  while (!isStopped()) {
    const startedMs = monoMs();
    const health = await askApiServer().catch((): Health => "gone");
    unwellProbes = health === "ready" ? 0 : unwellProbes + 1;
    if (health === "gone" || unwellProbes > unwellProbesMax) return;
    await pause(Math.max(0, startedMs + probeEveryMs - monoMs()));
  }
}

async function keepRenewing(world: CampaignWorld, won: Won): Promise<void> {
  const { lease, address, monoMs, onProblem } = world;
  let tenure = newTenure(won.startedMs);
  while (!world.isStopped()) {
    const startedMs = monoMs();
    const state = await lease.renew(won.id).then(
      (isOurs): Round["lease"] => (isOurs ? "renewed" : "lost"),
      (): Round["lease"] => "no-answer",
    );
    const verdict = review(tenure, { startedMs, nowMs: monoMs(), lease: state });
    if (verdict.action === "release") return;
    ({ tenure } = verdict);
    if (verdict.action === "hold") {
      await address.add(verdict.lifetimeSeconds);
      // Not awaited: arping waits a second for replies after it has sent.
      if (verdict.announce)
        address.announce().then(
          () => onProblem(undefined),
          (error: unknown) => onProblem(messageOf(error)),
        );
    }
    await world.pause(verdict.action === "hold" ? Math.max(0, startedMs + renewEveryMs - monoMs()) : retryMs);
  }
}

/** The address goes first: the lease is revoked only once it is certain to be gone. */
async function release({ lease, address }: CampaignWorld, id: bigint): Promise<void> {
  try {
    await address.remove();
    await lease.revoke(id);
  } catch {
    return; // both expire by themselves, the address first
  }
}
