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
/** An isolated machine takes the address only if no other has for this long. It then does not give it up for `isolatedTermMs`. */
const isolatedWaitMs = 2_000;
const isolatedTermMs = 60_000;

/** The cause of a release that is no fault. */
export const stoppingCause = "its agent is stopping";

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
  /** Why another control plane would serve the applications better, if one would. */
  readonly isolation: () => string | undefined;
  readonly monoMs: () => number;
  /** Resolves early once the campaign is to stop. */
  readonly pause: (ms: number) => Promise<void>;
  readonly isStopped: () => boolean;
  /** What an operator should know; undefined once it is over. */
  readonly onProblem: (text: string | undefined) => void;
  /** Called when the address has been added. `onRelease` then follows, once it is given up. */
  readonly onAcquire: () => void;
  readonly onRelease: (cause: string) => void;
};

/** Resolves once stopped, with the address and the lease released. Never rejects. */
export async function campaign(world: CampaignWorld): Promise<void> {
  while (!world.isStopped()) {
    const won = await standBy(world);
    if (won === undefined) return;
    let hasAdded = false;
    const onAcquire = (): void => {
      hasAdded = true;
      world.onAcquire();
    };
    let pauseMs = standbyPollMs;
    const cause = await hold({ ...world, onAcquire }, won).catch((error: unknown) => {
      world.onProblem(messageOf(error));
      pauseMs = backOffMs;
      return messageOf(error);
    });
    await release(world, won.id);
    if (hasAdded) world.onRelease(cause);
    await world.pause(pauseMs);
  }
}

/** `isIsolated`: it has won only because no better machine did. */
type Won = { readonly id: bigint; readonly startedMs: number; readonly isIsolated: boolean };

/** Resolves with undefined once stopped. */
async function standBy(world: CampaignWorld): Promise<Won | undefined> {
  const { lease, askApiServer, monoMs } = world;
  for (let takenAtMs = monoMs(); !world.isStopped(); await world.pause(standbyPollMs)) {
    try {
      const isVacant = await lease.isVacant();
      if (!isVacant) takenAtMs = monoMs();
      const isIsolated = world.isolation() !== undefined;
      const mustWait = isIsolated && monoMs() - takenAtMs < isolatedWaitMs;
      if (!isVacant || mustWait || (await askApiServer()) !== "ready") continue;
      const startedMs = monoMs();
      const id = await lease.acquire();
      if (id !== undefined) return { id, startedMs, isIsolated };
    } catch {
      // The store has no quorum or is starting. A key that was written after all expires with its lease.
    }
  }
  return undefined;
}

/** Resolves with the cause when the address must be given up. The probes run apart, so that a slow one does not delay a renewal. */
async function hold(world: CampaignWorld, won: Won): Promise<string> {
  let isOver = false;
  let unfit: string | undefined;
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
  void untilUnfit({ ...whileHolding, pause: world.pause }, won).then((cause) => {
    unfit = cause;
    isOver = true;
    wake();
  });
  try {
    return (await keepRenewing(whileHolding, won)) ?? unfit ?? stoppingCause;
  } finally {
    isOver = true;
  }
}

/** Resolves with the cause, or with undefined once stopped. */
async function untilUnfit(world: CampaignWorld, won: Won): Promise<string | undefined> {
  const { askApiServer, monoMs, pause, isStopped } = world;
  let unwellProbes = 0;
  while (!isStopped()) {
    const startedMs = monoMs();
    const health = await askApiServer().catch((): Health => "gone");
    unwellProbes = health === "ready" ? 0 : unwellProbes + 1;
    if (health === "gone") return "its API server does not answer";
    if (unwellProbes > unwellProbesMax) return "its API server is not ready, or too slow";
    const isolation = won.isIsolated && monoMs() - won.startedMs < isolatedTermMs ? undefined : world.isolation();
    if (isolation !== undefined) return isolation;
    await pause(Math.max(0, startedMs + probeEveryMs - monoMs()));
  }
  return undefined;
}

/** Resolves with the cause, or with undefined once stopped. */
async function keepRenewing(world: CampaignWorld, won: Won): Promise<string | undefined> {
  const { lease, address, monoMs, onProblem } = world;
  let tenure = newTenure(won.startedMs);
  while (!world.isStopped()) {
    const startedMs = monoMs();
    const state = await lease.renew(won.id).then(
      (isOurs): Round["lease"] => (isOurs ? "renewed" : "lost"),
      (): Round["lease"] => "no-answer",
    );
    const verdict = review(tenure, { startedMs, nowMs: monoMs(), lease: state });
    if (verdict.action === "release")
      return state === "lost" ? "its lease has expired" : "it is cut off from the store's quorum, or that is too slow";
    ({ tenure } = verdict);
    if (verdict.action === "hold") {
      await address.add(verdict.lifetimeSeconds);
      if (tenure.renewals === 1) world.onAcquire();
      // Not awaited: arping waits a second for replies after it has sent.
      if (verdict.announce)
        address.announce().then(
          () => onProblem(undefined),
          (error: unknown) => onProblem(messageOf(error)),
        );
    }
    await world.pause(verdict.action === "hold" ? Math.max(0, startedMs + renewEveryMs - monoMs()) : retryMs);
  }
  return undefined;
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
