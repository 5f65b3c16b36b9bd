// Proves behaviour of etcd 3.7 that the comparison with etcd 3.4 does not cover, on real store processes.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { request } from "node:http";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { utf8 } from "@keelson/base";
import type { RpcChannel } from "@keelson/ports";
import { etcdserverpb, v3electionpb } from "@keelson/wire";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { WebSocket } from "ws";
import { freePorts } from "../harness/free-ports.ts";
import { eventually } from "./local-cluster.ts";
import { StoreProcesses } from "./store-processes.ts";

const { Cluster, KV, Lease, Maintenance, SortTarget } = etcdserverpb;
const base64 = (text: string): string => Buffer.from(text).toString("base64");

let store: StoreProcesses;
let channel: RpcChannel;

beforeAll(async () => {
  store = await StoreProcesses.start({ members: [1], flags: { metrics: "extensive", "max-learners": "2" } });
  channel = store.channel(1);
});
afterAll(() => store.stop());

test("the series of etcd's alerts exist before their first observation", async () => {
  const text = await (await fetch(`http://${store.endpoint(1)}/metrics`)).text();
  expect(text).toContain("etcd_disk_backend_commit_duration_seconds_bucket{");
  expect(text).toMatch(/^grpc_server_handling_seconds_bucket\{.*"Defragment".*\} 0$/m);
  expect(text).toMatch(/^grpc_server_handled_total\{.*"Txn".*"Unavailable"\} 0$/m);
});

test("a candidate whose lease was revoked while it waited does not become leader", async () => {
  const name = utf8("election");
  for (const ID of [1n, 2n]) await channel.unary(Lease.LeaseGrant, { ID, TTL: 600 });
  await channel.unary(v3electionpb.Election.Campaign, { name, lease: 1n });
  const waiting = channel.unary(v3electionpb.Election.Campaign, { name, lease: 2n }).catch(String);
  await eventually("the claim", async () => (await channel.unary(KV.Range, { key: utf8("election/2") })).count === 1);
  for (const ID of [2n, 1n]) await channel.unary(Lease.LeaseRevoke, { ID });
  expect(await waiting).toContain("session is expired");
});

test("a streamed range is sorted by its target, and defragmentation shrinks the database", async () => {
  const range = { key: utf8("big/"), rangeEnd: utf8("big0") };
  for (let i = 0; i < 9; i++)
    await channel.unary(KV.Put, { key: utf8(`big/${i}`), value: new Uint8Array(600_000).fill(9 - i) });
  const stream = channel.stream(KV.RangeStream);
  stream.send({ ...range, sortTarget: SortTarget.VALUE });
  stream.end();
  const values: unknown[] = [];
  for await (const { rangeResponse } of stream.responses)
    values.push(...(rangeResponse?.kvs ?? []).map(({ value }) => value[0]));
  expect(values).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9]);
  await channel.unary(Maintenance.Defragment, {});
  expect((await channel.unary(Maintenance.Status, {})).dbSize).toBeGreaterThan(5_000_000);
  await channel.unary(KV.DeleteRange, range);
  const { header } = await channel.unary(KV.Put, { key: utf8("kept"), value: utf8("v") });
  await channel.unary(KV.Compact, { revision: header?.revision ?? 0 });
  await channel.unary(Maintenance.Defragment, {});
  expect((await channel.unary(Maintenance.Status, {})).dbSize).toBeLessThan(1_000_000);
});

test("the gateway answers each keep-alive of a chunked body before the next is sent", async () => {
  await channel.unary(Lease.LeaseGrant, { ID: 7n, TTL: 600 });
  const call = request(`http://${store.endpoint(1)}/v3/lease/keepalive`, { method: "POST" });
  call.write('{"ID":"7"}');
  const [response] = (await once(call, "response")) as [NodeJS.ReadableStream];
  let answers = 0;
  for await (const line of createInterface(response)) {
    expect(JSON.parse(line)).toMatchObject({ result: { ID: "7", TTL: "600" } });
    if (++answers < 3) call.write('{"ID":"7"}');
    else call.end();
  }
  expect(answers).toBe(3);
});

test("the gateway serves watches and unary calls over WebSocket", async () => {
  const open = async (path: string, message: object): Promise<WebSocket> => {
    const socket = new WebSocket(`ws://${store.endpoint(1)}/v3/${path}`, { origin: `http://${store.endpoint(1)}` });
    await once(socket, "open");
    socket.send(JSON.stringify(message));
    return socket;
  };
  const next = async (socket: WebSocket): Promise<unknown> => JSON.parse(String((await once(socket, "message"))[0]));
  const watch = await open("watch", { create_request: { key: base64("ws") } });
  expect(await next(watch)).toMatchObject({ result: { created: true } });
  const event = next(watch);
  expect(await next(await open("kv/put", { key: base64("ws"), value: base64("v") }))).toHaveProperty("header");
  expect(await event).toMatchObject({ result: { events: [{ kv: { value: base64("v") } }] } });
  watch.terminate();
  await eventually("the watch to end", async () =>
    /^etcd_debugging_mvcc_watcher_total 0$/m.test(await (await fetch(`http://${store.endpoint(1)}/metrics`)).text()),
  );
});

test("two members form a cluster through a discovery service, and notify systemd from the started process", async () => {
  await channel.unary(KV.Put, { key: utf8("/_etcd/registry/t/_config/size"), value: utf8("2") });
  const socket = join(store.directory, "notify");
  // Prints the sender's process id with each datagram: Node has no such sockets.
  const listener = `import socket, struct, sys
s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM); s.setsockopt(socket.SOL_SOCKET, socket.SO_PASSCRED, 1); s.bind(sys.argv[1])
print("listening", flush=True)
while True:
    text, [(_, _, sender)], _, _ = s.recvmsg(4096, 64)
    print(struct.unpack("3i", sender)[0], text.decode().split()[0], flush=True)`;
  const manager = spawn("python3", ["-c", listener, socket], { stdio: ["ignore", "pipe", "inherit"] });
  onTestFinished(() => void manager.kill());
  let told = "";
  manager.stdout.setEncoding("utf8").on("data", (text: string) => (told += text));
  await eventually("the socket", async () => told.includes("listening"));
  const urls = (await freePorts(4)).map((port) => `http://127.0.0.1:${port}`);
  const members = [0, 1].map((i) => {
    const args = [
      join(import.meta.dirname, "../../deploy/bootstrap/programs/keelson-store.cjs"),
      ...[`--name=d${i}`, `--data-dir=${join(store.directory, `d${i}`)}`],
      ...[`--listen-client-urls=${urls[i]}`, `--listen-peer-urls=${urls[i + 2]}`],
      ...["--discovery-token=t", `--discovery-endpoints=${store.endpoint(1)}`],
    ];
    const member = spawn(process.execPath, args, { env: { ...process.env, NOTIFY_SOCKET: socket }, stdio: "ignore" });
    onTestFinished(() => void member.kill("SIGKILL"));
    return member;
  });
  for (const { pid } of members) await eventually("READY=1", async () => told.includes(`\n${pid} READY=1`), 90_000);
  const list = await fetch(`${urls[0]}/v3/cluster/member/list`, { method: "POST", body: "{}" });
  expect(await list.json()).toMatchObject({ members: [{}, {}] });
});

test("--max-learners limits the learners, and a member with data restarts with other --initial flags", async () => {
  const add = (member: number) =>
    channel.unary(Cluster.MemberAdd, { peerURLs: [store.peerUrl(member)], isLearner: true });
  await add(2);
  await add(3);
  await expect(add(4)).rejects.toThrow("too many learner members");
  await store.kill(1);
  store.spawn(1, { flags: { "initial-cluster": `m2=${store.peerUrl(2)}`, "initial-cluster-token": "other" } });
  await store.ready();
  expect((await channel.unary(Cluster.MemberList, {})).members).toHaveLength(3);
  expect((await channel.unary(KV.Range, { key: utf8("kept") })).count).toBe(1);
});
