// Proves that --force-new-cluster also works on the data of a member that its cluster has removed, whether or not that
// member learnt of it. The lifecycle simulator relies on this.
import { text, utf8 } from "@keelson/base";
import { etcdserverpb } from "@keelson/wire";
import { expect, onTestFinished, test } from "vitest";
import { freePorts } from "../harness/free-ports.ts";
import { retried, StoreProcesses } from "./store-processes.ts";

const { Cluster, KV } = etcdserverpb;
const key = utf8("key");

test.each(["running", "down"])("a member that was removed while %s", { timeout: 120_000 }, async (state) => {
  const store = new StoreProcesses(await freePorts(9), { members: [1, 2, 3] });
  onTestFinished(() => store.stop());
  for (const member of [1, 2, 3]) store.spawn(member);
  await store.ready();
  const [staying, removed] = [store.channel(1), store.channel(3)];
  await retried(() => removed.unary(KV.Put, { key, value: utf8("of three") }));
  if (state === "down") await store.kill(3, "SIGTERM");
  await retried(async () => {
    const { members } = await staying.unary(Cluster.MemberList, { linearizable: true });
    const ID = members.find(({ name }) => name === "m3")?.ID;
    if (ID !== undefined) await staying.unary(Cluster.MemberRemove, { ID });
  });
  if (state === "running") await store.ended(3);
  await Promise.all([store.kill(1), store.kill(2)]);

  store.spawn(3, { flags: { "force-new-cluster": "true" } });
  const { kvs } = await retried(() => removed.unary(KV.Range, { key }));
  expect(kvs.map(({ value }) => text(value))).toEqual(["of three"]);
  await retried(() => removed.unary(KV.Put, { key, value: utf8("alone") }));
  expect((await removed.unary(Cluster.MemberList, {})).members.map(({ name }) => name)).toEqual(["m3"]);
});
