// Proves that the client library and Go's concurrency package share a lock while the store's leaders are killed. The judge is
// the store's log: every guarded write comes from the oldest contender, tokens only rise, and no old guard lets a write pass.
import { spawn } from "node:child_process";
import { join } from "node:path";
import { type Change, connect, type Guard, type StoreClient } from "@keelson/client";
import { expect, onTestFinished, test, vi } from "vitest";
import { onPath, runCommand } from "./local-cluster.ts";
import { StoreProcesses } from "./store-processes.ts";

const kills = 20;
const handoversPerKill = 50;
const patiently = { timeout: 120_000, interval: 10 };

/** Replays the log. A handover counts only if the lock passes from one language to the other. */
class Judge {
  handovers = 0;
  revision = 0;
  readonly violations: string[] = [];
  readonly nodeTokens: number[] = [];
  /** The contenders' keys, with their create revisions. */
  readonly #queue = new Map<string, number>();
  #last = { language: "", token: 0 };

  see(change: Change): void {
    const { key, revision } = change;
    this.revision = revision;
    if (change.kind === "delete") this.#queue.delete(key);
    else if (key.startsWith("lock/")) this.#queue.set(key, revision);
    else if (key === "stale") this.violations.push(`${change.value} wrote with an old guard at ${revision}`);
    else if (key === "holder") this.#seeHolder(change.value);
  }

  #seeHolder(holder: string): void {
    const [language = "", digits] = holder.split(" ");
    const token = Number(digits);
    if (token !== Math.min(...this.#queue.values())) this.violations.push(`${holder} was not the oldest contender`);
    if (token <= this.#last.token) this.violations.push(`${holder} follows token ${this.#last.token}`);
    if (this.#last.token > 0 && language !== this.#last.language) this.handovers++;
    if (language === "node") this.nodeTokens.push(token);
    this.#last = { language, token };
  }
}

/** Returns the tokens that it wrote. No call may fail, because a quorum is back long before a lease ends. */
async function contend(store: StoreClient, stop: AbortSignal): Promise<number[]> {
  const tokens: number[] = [];
  let oldGuard: Guard | undefined;
  while (!stop.aborted) {
    const lock = await store.lock("lock");
    await store.put("holder", `node ${lock.token}`, { guard: lock.guard });
    tokens.push(lock.token);
    if (oldGuard !== undefined)
      await expect(store.put("stale", "node", { guard: oldGuard })).rejects.toMatchObject({ code: "store.fenced" });
    oldGuard = lock.guard;
    if (tokens.length % 10 === 0) {
      // This holder loses the lock, as if an operator had broken it.
      await store.delete(lock.guard.key);
      await vi.waitUntil(() => lock.signal.aborted, patiently);
    }
    await lock.release();
  }
  return tokens;
}

test.skipIf(!onPath("go"))(
  "a lock passes 1,000 times between our client and Go's while leaders are killed (skipped without Go)",
  async () => {
    const members = await StoreProcesses.start();
    onTestFinished(() => members.stop());
    const program = join(members.directory, "contender");
    const source = join(import.meta.dirname, "../bench/store-go/contender");
    expect(await runCommand("go", ["build", "-C", source, "-o", program, "."], { CGO_ENABLED: "0" })).toMatchObject({
      code: 0,
    });
    const store = connect({ endpoints: members.endpoints });
    onTestFinished(() => store.close());
    const go = spawn(program, members.endpoints, { stdio: ["pipe", "ignore", "ignore"] });
    onTestFinished(() => void go.kill("SIGKILL"));

    const judge = new Judge();
    const stop = new AbortController();
    const replay = async (): Promise<void> => {
      for await (const change of store.watch("", { fromRevision: 1 })) {
        if (change.key === "end") return;
        judge.see(change);
      }
    };
    const write = async (): Promise<number[]> => {
      const tokens = await Promise.all([contend(store, stop.signal), contend(store, stop.signal)]);
      await store.put("end", "");
      return tokens.flat().sort((a, b) => a - b);
    };
    onTestFinished(() => stop.abort());
    const killLeaders = async (): Promise<void> => {
      for (let kill = 0; kill < kills; kill++) {
        const leader = await members.leader();
        await members.kill(leader);
        stop.signal.throwIfAborted();
        const goal = judge.handovers + handoversPerKill;
        members.spawn(leader);
        await members.ready();
        await vi.waitUntil(() => judge.handovers >= goal, patiently);
      }
      stop.abort();
    };
    const [acknowledged] = await Promise.all([write(), replay(), killLeaders()]);

    process.stdout.write(`${judge.handovers} handovers, ${kills} leaders killed, ${judge.revision} revisions\n`);
    expect(judge.violations).toEqual([]);
    expect(judge.nodeTokens).toEqual(acknowledged);
    expect(judge.handovers).toBeGreaterThanOrEqual(1_000);
  },
  900_000,
);
