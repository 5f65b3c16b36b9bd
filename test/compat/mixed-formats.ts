// A member of an earlier release with data format 3 or 4, in one cluster with today's members. Each in turn falls behind and receives
// a snapshot from another, which is a dump or a copy; in the end all have the same revisions and state hashes.
import { join } from "node:path";
import { utf8 } from "@keelson/base";
import { etcdserverpb } from "@keelson/wire";
import { freePorts } from "../harness/free-ports.ts";
import { retried, type SpawnOptions, StoreProcesses } from "../e2e/store-processes.ts";
import { memberMeaning } from "./meaning.ts";

const { KV, Maintenance } = etcdserverpb;
const flags = { "snapshot-count": "20", "snapshot-catchup-entries": "5" };
const valueSizes = [10, 600, 1_024, 4_096, 30_000];

/** `earlier`: the earlier release's `main.ts`. Returns the problems. */
export async function mixedFormats(earlier: string, format: "3" | "4"): Promise<string[]> {
  const store = new StoreProcesses(await freePorts(9), { flags });
  const launches: Readonly<Record<number, SpawnOptions>> = {
    1: { main: earlier, flags: { "data-format": format } },
  };
  const start = (member: number): void => store.spawn(member, launches[member]);
  const problems: string[] = [];
  try {
    [1, 2, 3].forEach(start);
    await store.ready();
    for (const [sender, receiver] of [
      [2, 1],
      [1, 2],
      [2, 3],
    ] as const) {
      await lead(store, sender);
      await store.kill(receiver);
      await write(store, sender);
      start(receiver);
      await retried(() => store.channel(receiver).unary(KV.Range, { key: utf8("key-0") }));
      const metrics = await (await fetch(`http://${store.endpoint(receiver)}/metrics`)).text();
      if (!/snapshot_receive_success\S* [1-9]/.test(metrics)) problems.push(`member ${receiver} got no snapshot`);
    }
    await write(store, 1);
    for (const member of [1, 2, 3]) await retried(() => store.channel(member).unary(KV.Range, { key: utf8("key-0") }));
    const states = new Set<string>();
    for (const member of [1, 2, 3]) {
      await store.kill(member);
      const lines = await memberMeaning(join(store.directory, `m${member}`));
      states.add(lines.filter((line) => line.startsWith("revision ")).join("\n"));
    }
    if (states.size > 1 || states.has("")) problems.push("the members have different keys or revisions");
    return problems;
  } finally {
    await store.stop();
  }
}

async function lead(store: StoreProcesses, member: number): Promise<void> {
  const { header } = await retried(() => store.channel(member).unary(Maintenance.Status, {}));
  await retried(async () =>
    store.channel(await store.leader()).unary(Maintenance.MoveLeader, { targetID: header?.memberId }),
  );
}

/** Puts, deletes and a compaction. Only the physical compaction's flush lets the leader shorten its log at once. */
async function write(store: StoreProcesses, member: number): Promise<void> {
  const channel = store.channel(member);
  for (let i = 0; i < 120; i++) {
    const key = utf8(`key-${i % 7}`);
    const value = utf8(String(i).padEnd(valueSizes[i % valueSizes.length] ?? 0, "v"));
    const { header } = await retried(() => channel.unary(KV.Put, { key, value }));
    if (i % 11 === 0) await retried(() => channel.unary(KV.DeleteRange, { key }));
    if (i % 30 === 29) await channel.unary(KV.Compact, { revision: (header?.revision ?? 0) - 20, physical: true });
  }
}
