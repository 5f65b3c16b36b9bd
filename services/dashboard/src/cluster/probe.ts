// Finds out within seconds that a server no longer has current data. Views cannot tell by themselves: without a quorum,
// a watch stays silent and a read hangs.
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { messageOf } from "@keelson/base";
import { ApiError } from "@keelson/control";
import { historyPath } from "@keelson/history/client";
import { probeIntervalMs, probeTimeoutMs } from "../limits.ts";
import type { Api } from "./api.ts";
import { Unavailable } from "./unavailable.ts";

export type Outage = { readonly error: unknown; readonly sinceMs: number };

/** Repeats a check for as long as anybody follows it. */
export class Probe {
  /** Undefined while the last check has passed, and while nobody follows. */
  outage: Outage | undefined;
  readonly #check: () => Promise<void>;
  readonly #onRecovery: () => void;
  readonly #followers = new Set<() => void>();
  #isRunning = false;

  constructor(check: () => Promise<void>, onRecovery: () => void) {
    this.#check = check;
    this.#onRecovery = onRecovery;
  }

  /** Calls `onOutage` after each check that fails, until `signal` aborts. */
  follow(signal: AbortSignal, onOutage: (error: unknown) => void = () => undefined): void {
    if (signal.aborted) return;
    const follower = (): void => onOutage(this.outage?.error);
    this.#followers.add(follower);
    signal.addEventListener("abort", () => this.#followers.delete(follower));
    if (!this.#isRunning) void this.#run();
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    while (this.#followers.size > 0) {
      const startMs = Date.now();
      try {
        await this.#check();
        if (this.outage !== undefined) this.#onRecovery();
        this.outage = undefined;
      } catch (error) {
        this.outage = { error, sinceMs: this.outage?.sinceMs ?? startMs };
        for (const follower of this.#followers) follower();
      }
      await sleep(probeIntervalMs, undefined, { ref: false });
    }
    this.outage = undefined;
    this.#isRunning = false;
  }
}

/** Other checks of /readyz may fail while the server's data is current. A server that hides the path is trusted. */
export async function checkCluster(api: Api): Promise<void> {
  const { status, body } = await get(api, "/readyz").catch((error: unknown) => {
    throw new Unavailable("cluster-down", `the API server does not answer: ${messageOf(error)}`);
  });
  if (status === 401) throw new ApiError({ code: status, body: { message: "the credentials are not accepted" } });
  if (status < 500) return;
  if (/^\[-\]etcd/m.test(body))
    throw new Unavailable("cluster-down", "the API server cannot reach a quorum of its store");
  if (/^\[-\]informer-sync/m.test(body) || !body.startsWith("["))
    throw new Unavailable("cluster-down", "the API server is not ready");
}

export async function checkRecorder(recording: Api): Promise<void> {
  await get(recording, historyPath("revisions/now", {})).catch(() => {
    throw recorderDown();
  });
}

export function recorderDown(): Unavailable {
  return new Unavailable("recorder-down", "the recorder does not answer");
}

async function get(api: Api, target: string): Promise<{ readonly status: number; readonly body: string }> {
  const { status, body } = await api.request({ method: "GET", target, timeoutMs: probeTimeoutMs });
  return { status, body: await text(body) };
}
