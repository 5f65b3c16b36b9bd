// Proves that no legal request, and no number of them at once, makes a member hold what they read: 20 MB of keys are read
// hundreds of times over, by every kind of request, and the member's memory grows by no more than its budget allows.
import { mkdtempSync, rmSync } from "node:fs";
import { connect } from "node:http2";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { encodeBase64, must, utf8 } from "@keelson/base";
import { rpcStatus } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import { afterAll, beforeAll, expect, it } from "vitest";
import { anonymousMb } from "../harness/process-usage.ts";
import { StoreCluster } from "../judges/abuse/cluster.ts";
import { grpcMessage } from "../judges/abuse/wire.ts";

type Method = { readonly path: string; encodeRequest(request: never): Uint8Array };

const { KV, Watch } = etcdserverpb;
const valueBytes = 1_000_000;
const keys = Array.from({ length: 20 }, (_, i) => utf8(`m/${String(i).padStart(2, "0")}`));
const all = { key: utf8("m/"), rangeEnd: utf8("m0") };
const readAll = { requestRange: all };
/** Each case would take 600 MB or more if it were buffered. */
const growthMbMax = 350;
const patient = { timeoutMs: 120_000 };
const directory = mkdtempSync(join(tmpdir(), "keelson-memory-"));

let store: StoreCluster;

beforeAll(async () => {
  store = await StoreCluster.start({ directory, members: [1] });
  await fill();
}, 120_000);

afterAll(async () => {
  await store.stop();
  rmSync(directory, { recursive: true, force: true });
});

it("refuses a transaction of 2 KB that reads 20 MB 127 times, which no gRPC message can hold", async () => {
  const refused = withinBudget(() => store.channel(1).unary(KV.Txn, { success: times(127, readAll) }, patient));
  await expect(refused).rejects.toMatchObject({ status: rpcStatus.resourceExhausted });
});

it("applies a write with nested reads of 600 MB, and streams its response", async () => {
  const nested = { requestTxn: { success: times(10, readAll) } };
  const success = [nested, { requestPut: { key: utf8("written"), value: utf8("once") } }, nested, nested];
  const bytes = await withinBudget(() => countBytes(KV.Txn, { success }));
  expect(bytes).toBeGreaterThan(30 * keys.length * valueBytes);
  const { kvs } = await store.channel(1).unary(KV.Range, { key: utf8("written") }, patient);
  expect(kvs).toHaveLength(1);
});

it.each<[string, Method, number, (call: number) => object]>([
  ["gets", KV.Range, 800, (call) => ({ key: keys[call % keys.length] })],
  ["different ranges", KV.Range, 40, (call) => ({ ...all, limit: 100 + call })],
  ["transactions", KV.Txn, 300, () => ({ success: keys.slice(0, 3).map((key) => ({ requestRange: { key } })) })],
  ["writes that read", KV.Txn, 200, () => ({ success: [{ requestPut: { key: utf8("other") } }, readAll] })],
  [
    "watches of the history",
    Watch.Watch,
    800,
    (call) => ({ createRequest: { ...all, startRevision: 2, watchId: call + 1 } }),
  ],
])("holds little for a client that sends many %s and reads nothing", async (_what, method, calls, requestOf) => {
  await withinBudget(async () => {
    const session = connect(`http://127.0.0.1:${store.clientPort(1)}`).on("error", () => undefined);
    for (let call = 0; call < calls; call++) open(session, method, requestOf(call)).pause();
    // Another client is served meanwhile, which also gives the member time for those calls.
    for (let i = 0; i < 5; i++) {
      await store.channel(1).unary(KV.Put, { key: utf8("alive") }, patient);
      expect((await store.channel(1).unary(KV.Range, { ...all, limit: 2 }, patient)).kvs).toHaveLength(2);
      await sleep(800);
    }
    session.destroy();
  });
});

it("answers concurrent transactions of 40 MB through the JSON gateway", async () => {
  const range = { request_range: { key: encodeBase64(all.key), range_end: encodeBase64(all.rangeEnd) } };
  const sizes = await withinBudget(() =>
    Promise.all(
      times(6, { success: [range, range] }).map(async (request) => {
        let bytes = 0;
        for await (const chunk of must((await post("kv/txn", request)).body, "it has a body"))
          bytes += (chunk as Uint8Array).length;
        return bytes;
      }),
    ),
  );
  expect(Math.min(...sizes)).toBeGreaterThan(2 * keys.length * valueBytes * (4 / 3));
});

it("sends all previous values of a transaction's delete, to its client and to a watcher at the JSON gateway", async () => {
  const watched = { key: encodeBase64(all.key), range_end: encodeBase64(all.rangeEnd), prev_kv: true };
  const watch = await post("watch", { create_request: watched });
  const success = [{ requestDeleteRange: { ...all, prevKv: true } }, readAll];
  const { responses } = await store.channel(1).unary(KV.Txn, { success }, patient);
  expect(responses[0]?.responseDeleteRange?.prevKvs).toHaveLength(keys.length);
  expect(responses[1]?.responseRange).toMatchObject({ kvs: [], count: 0 });
  const lines = [""];
  for await (const text of must(watch.body, "it has a body").pipeThrough(new TextDecoderStream())) {
    const [rest = "", ...begun] = text.split("\n");
    lines.push(`${lines.pop()}${rest}`, ...begun);
    if (lines.length > 2) break;
  }
  const { result } = JSON.parse(lines[1] ?? "") as { result: { events: { prev_kv: { key: string } }[] } };
  expect(result.events.map((event) => event.prev_kv.key)).toEqual(keys.map((key) => encodeBase64(key)));
});

async function fill(): Promise<void> {
  for (const [i, key] of keys.entries())
    await store.channel(1).unary(KV.Put, { key, value: new Uint8Array(valueBytes).fill(i) }, patient);
}

/** Fails if the member's memory grows too much meanwhile. */
async function withinBudget<T>(work: () => Promise<T>): Promise<T> {
  const pid = store.pid(1);
  const beforeMb = anonymousMb(pid);
  let peakMb = beforeMb;
  const sampler = setInterval(() => (peakMb = Math.max(peakMb, anonymousMb(pid))), 10);
  const outcome = work();
  await Promise.allSettled([outcome]);
  clearInterval(sampler);
  expect(Math.max(peakMb, anonymousMb(pid)) - beforeMb).toBeLessThan(growthMbMax);
  return outcome;
}

function open(session: ReturnType<typeof connect>, method: Method, request: object) {
  const stream = session.request({ ":method": "POST", ":path": method.path, "content-type": "application/grpc" });
  return stream.on("error", () => undefined).end(grpcMessage(method.encodeRequest(request as never)));
}

async function countBytes(method: Method, request: object): Promise<number> {
  const session = connect(`http://127.0.0.1:${store.clientPort(1)}`, { settings: { initialWindowSize: 8 * 2 ** 20 } });
  let bytes = 0;
  for await (const chunk of open(session, method, request)) bytes += (chunk as Uint8Array).length;
  session.destroy();
  return bytes;
}

function post(path: string, request: object): Promise<Response> {
  return fetch(`http://127.0.0.1:${store.clientPort(1)}/v3/${path}`, { method: "POST", body: JSON.stringify(request) });
}

function times<T>(count: number, item: T): T[] {
  return Array.from({ length: count }, () => item);
}
