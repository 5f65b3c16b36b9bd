// Proves the client library against three real members: reads, conditional writes, a watch that resumes after its
// member is killed, failover from a stalled member, and authentication.
import { api, type Change, connect, type StoreClient } from "@keelson/client";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { StoreProcesses } from "./store-processes.ts";

let processes: StoreProcesses;
let store: StoreClient;

beforeAll(async () => {
  processes = await StoreProcesses.start();
  store = connect({ endpoints: processes.endpoints });
}, 60_000);

afterAll(async () => {
  store.close();
  await processes.stop();
});

test("reads what it wrote, now and then", async () => {
  const revision = await store.put("a/1", "größer");
  expect(await store.get("a/1")).toEqual({ key: "a/1", value: "größer", revision });
  expect(await store.swap("a/1", "new", revision)).toBe(true);
  expect(await store.swap("a/1", "late", revision)).toBe(false);
  expect([await store.swap("a/2", "first", 0), await store.swap("a/2", "second", 0)]).toEqual([true, false]);
  expect((await store.list("a/")).map(({ key, value }) => `${key} ${value}`)).toEqual(["a/1 new", "a/2 first"]);
  expect((await store.get("a/1", { revision }))?.value).toBe("größer");
  expect([await store.delete("a/2"), await store.delete("a/2"), await store.get("a/2")]).toEqual([
    true,
    false,
    undefined,
  ]);
  expect((await store.call(api.Cluster.MemberList, {})).members).toHaveLength(3);
});

test("a watch goes on when any member is killed, until its loop ends", async () => {
  const first = await store.put("w/0", "0");
  const writing = (async () => {
    for (let i = 1; i <= 30; i++) {
      if (i === 10) await processes.kill(await processes.leader());
      for (let tries = 0; !(await store.swap(`w/${i}`, String(i), 0).catch(() => false)) && tries < 50; tries++);
    }
    await store.delete("w/1");
  })();
  const seen: Change[] = [];
  for await (const change of store.watch("w/", { fromRevision: first })) {
    seen.push(change);
    if (change.kind === "delete") break;
  }
  await writing;
  expect(seen.map(({ kind, key }) => `${kind} ${key}`)).toEqual([
    ...Array.from({ length: 31 }, (_, i) => `put w/${i}`),
    "delete w/1",
  ]);
}, 60_000);

test("changes that are no longer kept are missing loudly", async () => {
  const revision = await store.put("c", "1");
  await store.put("c", "2");
  await store.call(api.KV.Compact, { revision: revision + 1 });
  const reading = async () => {
    for await (const change of store.watch("c", { fromRevision: revision })) throw new Error(`came: ${change.key}`);
  };
  // The watch may begin at a member that hears of the compaction a moment later.
  await vi.waitFor(() => expect(reading()).rejects.toThrow("are no longer kept"));
});

test("a member that stands still is left, and keeps nobody who reads", async () => {
  processes.spawn([1, 2, 3].find((member) => !processes.runs(member)) ?? 0); // the watch's test killed one
  await processes.ready();
  const still = ((await processes.leader()) % 3) + 1;
  processes.signal(still, "SIGSTOP");
  try {
    for (let i = 0; i < 6; i++) await store.get("a/1");
    for (let i = 0; i < 30; i++) await store.put("still", String(i));
  } finally {
    processes.signal(still, "SIGCONT");
  }
  expect((await store.get("still"))?.value).toBe("29");
}, 60_000);

test("a user logs in by itself, and again when the members have forgotten the token", async () => {
  const { endpoints } = processes;
  await store.call(api.Auth.UserAdd, { name: "root", password: "secret" });
  await store.call(api.Auth.UserGrantRole, { user: "root", role: "root" });
  await store.call(api.Auth.AuthEnable, {});
  const root = connect({ endpoints, user: "root", password: "secret" });
  const stranger = connect({ endpoints, user: "root", password: "wrong" });
  try {
    await root.put("mine", "1");
    await expect(stranger.get("mine")).rejects.toThrow("authentication failed, invalid user ID or password");
    await expect(store.get("mine")).rejects.toThrow("user name is empty");
    await root.call(api.Auth.UserChangePassword, { name: "root", password: "secret" }); // ends all tokens
    expect((await root.get("mine"))?.value).toBe("1");
    await root.call(api.Auth.AuthDisable, {});
  } finally {
    root.close();
    stranger.close();
  }
});
