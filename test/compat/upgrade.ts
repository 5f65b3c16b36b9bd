// A rolling upgrade and rollback under load: three members of release 0.8.0, run from its checkout, are replaced
// one at a time during 200 requests a second. Prints the failures and the longest time without a response.
import { existsSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { connect, type StoreClient } from "@keelson/client";
import { storeMain } from "../harness/store-members.ts";
import { StoreProcesses } from "../e2e/store-processes.ts";
import { mixedFormats } from "./mixed-formats.ts";

const perSecond = 200;
const largeValueBytes = 4_096;
const comparisonSecondsMax = 90;
const members = [1, 2, 3] as const;

/** Puts of new keys and reads of earlier ones in turns, at a steady rate whatever the answers take. */
class SteadyLoad {
  readonly failures: string[] = [];
  readonly #store: StoreClient;
  readonly #written = new Map<string, string>();
  readonly #timer: NodeJS.Timeout;
  readonly #under = new Set<Promise<void>>();
  #sent = 0;
  #answered = 0;
  #lastMs = performance.now();
  #longestMs = 0;

  constructor(store: StoreClient) {
    this.#store = store;
    const startedMs = performance.now();
    this.#timer = setInterval(() => {
      const due = ((performance.now() - startedMs) / 1_000) * perSecond;
      while (this.#sent < due) {
        const one = this.#request(this.#sent++).finally(() => this.#under.delete(one));
        this.#under.add(one);
      }
    }, 5);
  }

  /** What was acknowledged and is not there is a failure too. */
  async stop(): Promise<{ readonly answered: number; readonly longestMs: number }> {
    clearInterval(this.#timer);
    await Promise.all(this.#under);
    const found = new Map((await this.#store.list("steady/")).map(({ key, value }) => [key, String(value)]));
    for (const [key, value] of this.#written) if (found.get(key) !== value) this.failures.push(`${key} is missing`);
    return { answered: this.#answered, longestMs: this.#longestMs };
  }

  async #request(number: number): Promise<void> {
    const key = `steady/${number}`;
    try {
      if (number % 2 === 0) {
        const value = `value ${number}`.padEnd(number % 8 === 0 ? largeValueBytes : 0, ".");
        await this.#store.put(key, value);
        this.#written.set(key, value);
      } else await this.#store.get(`steady/${number - 101}`);
      this.#answered++;
      const now = performance.now();
      this.#longestMs = Math.max(this.#longestMs, now - this.#lastMs);
      this.#lastMs = now;
    } catch (error) {
      this.failures.push(`request ${number}: ${String(error)}`);
    }
  }
}

/** `checkout`: of the earlier release, with its dependencies installed. Returns the number of failures. */
export async function upgrade(checkout: string): Promise<number> {
  const earlier = join(checkout, "services/store/src/main.ts");
  if (!existsSync(earlier)) throw new Error(`${earlier} is not there: give the path of a checkout`);
  const problems: string[] = [];
  for (const format of ["3", "4"] as const) {
    const found = await mixedFormats(earlier, format);
    process.stdout.write(`beside a member of format ${format}: ${found.join("; ") || "all members agree"}\n`);
    problems.push(...found);
  }
  const store = await StoreProcesses.start({ main: earlier });
  const client = connect({ endpoints: store.endpoints });
  try {
    const load = new SteadyLoad(client);
    for (const [direction, main, flags] of [
      ["to format 3", earlier, { "data-format": "3" }],
      ["upgrade", storeMain, {}],
      ["way back", earlier, {}],
      ["upgrade again", storeMain, {}],
    ] as const) {
      for (const member of members) {
        await sleep(2_000);
        const code = await store.kill(member, "SIGTERM");
        store.spawn(member, { main, flags });
        await store.ready();
        process.stdout.write(`${direction}: member ${member} ended with ${code} and is ready again\n`);
      }
    }
    problems.push(...(await uncompared(store)));
    for (const problem of problems) process.stdout.write(`${problem}\n`);
    const { answered, longestMs } = await load.stop();
    for (const failure of load.failures.slice(0, 20)) process.stdout.write(`${failure}\n`);
    process.stdout.write(
      `${answered} requests answered, ${load.failures.length} failed; longest time without an answer ${longestMs.toFixed(0)} ms\n`,
    );
    return problems.length + load.failures.length;
  } finally {
    client.close();
    await store.stop();
  }
}

/** Names the members that do not find a majority with their contents, after both releases have written to their files. */
async function uncompared(store: StoreProcesses): Promise<string[]> {
  const left = new Set<number>(members);
  for (let second = 0; second < comparisonSecondsMax && left.size > 0; second++) {
    await sleep(1_000);
    for (const member of left) {
      const metrics = await (await fetch(`http://${store.endpoint(member)}/metrics`)).text();
      if (/corruption_checks_total\{of="contents",result="sound"\} [1-9]/.test(metrics)) left.delete(member);
    }
  }
  return [...left].map((member) => `no majority has confirmed the contents of member ${member}`);
}
