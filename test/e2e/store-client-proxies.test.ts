// Proves that the client library works behind a real HAProxy and a real nginx, configured as in docs/store/grpc.md, while
// members are killed or stand still: no call fails, no lock is lost, and a watch sees every write once.
import { spawn } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { must, utf8 } from "@keelson/base";
import { connect, type StoreClient } from "@keelson/client";
import { etcdserverpb } from "@keelson/wire";
import { expect, onTestFinished, test } from "vitest";
import { endProcess } from "../harness/end-process.ts";
import { freePorts } from "../harness/free-ports.ts";
import { thisCheckout } from "../harness/store-members.ts";
import { eventually, onPath } from "./local-cluster.ts";
import { sleep, StoreProcesses } from "./store-processes.ts";

const losses = 20;
/** Longer than the TTL of the locks. */
const standstillMs = 11_000;
const manual = readFileSync(join(thisCheckout, "docs/store/grpc.md"), "utf8");

const proxies = {
  haproxy: { wrap: (config: string) => config, args: (file: string) => ["-db", "-f", file] },
  nginx: {
    wrap: (config: string) => {
      const paths = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((name) => `${name}_temp_path temp;`);
      return `daemon off; master_process off; pid nginx.pid; events {} http { access_log off; ${paths.join(" ")}\n${config} }`;
    },
    args: (file: string) => ["-p", join(file, ".."), "-e", "error.log", "-c", file],
  },
};

/** Returns the proxy's endpoint. The manual's addresses are replaced with those of the test. */
async function startProxy(name: keyof typeof proxies, members: StoreProcesses): Promise<string> {
  const endpoint = `127.0.0.1:${(await freePorts(1))[0]}`;
  const block = must(new RegExp(`\`\`\`${name}\\n([^\`]+)`).exec(manual)?.[1], "the manual has a configuration");
  const config = block.replaceAll(/10\.0\.0\.(\d+):2379/g, (_, host: string) =>
    host === "10" ? endpoint : members.endpoint(Number(host)),
  );
  const file = join(members.directory, `${name}.conf`);
  writeFileSync(file, proxies[name].wrap(config));
  const child = spawn(name, proxies[name].args(file), { stdio: ["ignore", "ignore", "inherit"] });
  onTestFinished(() => endProcess(child, "SIGTERM", 5_000));
  return endpoint;
}

/** Each loop throws if a call fails or returns something wrong. */
function workloads(store: StoreClient): Record<string, (round: number) => Promise<void>> {
  let revision = 0;
  return {
    counter: async (round) => {
      expect(await store.swap("counter", String(round), revision)).toBe(true);
      const entry = await store.get("counter");
      expect(entry?.value).toBe(String(round));
      revision = entry?.revision ?? 0;
    },
    lock: async (round) => {
      await using lock = await store.lock("locks/busy");
      const success = [{ put: "guarded", value: String(round) }, { list: "guarded" }];
      const { results } = await store.transaction({ success }, { guard: lock.guard });
      expect(results[1]?.entries).toMatchObject([{ value: String(round) }]);
    },
    large: async () => {
      await store.put("large", new Uint8Array(1_200_000));
      expect((await store.get("large", { encoding: "bytes" }))?.value).toHaveLength(1_200_000);
      await sleep(1_000);
    },
    tryLock: async () => expect(await store.tryLock("locks/held")).toBeUndefined(),
  };
}

/** Tells whether a failure is a member's or the proxy's: how each member answers a direct read, and the end of its log. */
async function describeMembers(members: StoreProcesses): Promise<string> {
  const descriptions = [1, 2, 3].map(async (member) => {
    const read = members.channel(member).unary(etcdserverpb.KV.Range, { key: utf8("ready") }, { timeoutMs: 2_000 });
    const log = members.logOf(member, 10);
    return `m${member} without the proxy: ${await read.then(() => "serves", String)}\n${log}`;
  });
  return (await Promise.all(descriptions)).join("\n");
}

for (const name of ["haproxy", "nginx"] as const) {
  test.skipIf(!onPath(name))(`${losses} lost members behind ${name}`, { timeout: 900_000 }, async () => {
    const members = await StoreProcesses.start();
    onTestFinished(() => members.stop());
    const store = connect({ endpoints: [await startProxy(name, members)] });
    onTestFinished(() => store.close());
    await eventually("the proxy", () => store.put("ready", ""));
    const held = await store.lock("locks/held");
    const shared = await store.lock("locks/shared", { lease: await store.lease() });

    const failures: string[] = [];
    const watched: number[] = [];
    const watch = store.watch("counter");
    void (async () => {
      for await (const change of watch) if (change.kind === "put") watched.push(Number(change.value));
    })().catch((error: unknown) => failures.push(`watch: ${String(error)}`));
    const stop = new AbortController();
    const rounds = new Map<string, number>();
    let atFirstFailure: Promise<string> | undefined;
    const loops = Object.entries(workloads(store)).map(async ([workload, run]) => {
      for (let round = 1; !stop.signal.aborted; round++) {
        await run(round).catch((error: unknown) => {
          failures.push(`${new Date().toISOString()} ${workload}: ${String(error)}`);
          atFirstFailure ??= describeMembers(members);
        });
        rounds.set(workload, round);
        await sleep(10);
      }
    });
    const untilAllProgress = (): Promise<unknown> => {
      const before = [...rounds];
      return eventually("calls", async () => before.every(([one, round]) => (rounds.get(one) ?? 0) > round), 60_000);
    };

    for (let loss = 1; loss <= losses && failures.length === 0; loss++) {
      const leader = await members.leader();
      const victim = loss % 2 === 0 ? leader : (leader % 3) + 1;
      // To the proxy, a member that stands still is like a machine that has lost its power.
      if (loss % 5 === 0) {
        members.signal(victim, "SIGSTOP");
        await sleep(standstillMs);
      }
      await members.kill(victim);
      await untilAllProgress();
      members.spawn(victim);
      await members.ready();
      await untilAllProgress();
    }
    stop.abort();
    await Promise.all(loops);

    expect(failures, await atFirstFailure).toEqual([]);
    for (const { signal, guard } of [held, shared]) {
      expect(signal.reason).toBeUndefined();
      await store.put("still held", "", { guard });
    }
    const written = rounds.get("counter") ?? 0;
    await eventually("the watch", async () => watched.length >= written, 90_000);
    expect(watched).toEqual(Array.from({ length: written }, (_, i) => i + 1));
    process.stdout.write(`${name}: rounds without a failure: ${JSON.stringify(Object.fromEntries(rounds))}\n`);
  });
}
