// Tests scalability properties with few objects: long lists are streamed at the client's pace while others are served,
// pagination survives a compaction, and a stalled watch slows no other.
import { concatBytes, equalBytes, text, utf8 } from "@keelson/base";
import type { HttpRequest, HttpResponse } from "@keelson/ports";
import { createVirtualClock } from "@keelson/sim";
import { beforeEach, expect, it } from "vitest";
import { createHandler } from "./filters/handler.ts";
import { historyAgeMs, historyEventsMin, keptListItemsMin } from "./limits.ts";
import { createTestServer, type TestServer } from "./testing/test-server.ts";

const count = 5_000;
const pods = "/api/v1/namespaces/default/pods";
const maps = "/api/v1/namespaces/default/configmaps";

let clock: ReturnType<typeof createVirtualClock>;
let test: TestServer;
beforeEach(async () => {
  clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  test = await createTestServer(clock);
});

/** Puts pods directly into the cache, because the in-memory store is too slow for this many. */
function fill(length = count): void {
  const filler = "x".repeat(1_000);
  const entries = Array.from({ length }, (_, index) => {
    const name = `p${String(index).padStart(6, "0")}`;
    const metadata = { name, namespace: "default", labels: { odd: String(index % 2) }, annotations: { filler } };
    const value = utf8(JSON.stringify({ kind: "Pod", apiVersion: "v1", metadata, spec: {} }));
    return { key: utf8(`/registry/pods/default/${name}`), value, modRevision: 2, createRevision: 2 };
  });
  test.server.cache.reset(entries, 1_000);
}

type Slow = { readonly response: HttpResponse; readonly pieces: string[]; take(): void; readonly ended: () => boolean };

/** A client that takes one piece each time it is told to. */
function slowClient(): Slow {
  const pieces: string[] = [];
  let wake: (() => void) | undefined;
  let ended = false;
  return {
    pieces,
    ended: () => ended,
    take: () => wake?.(),
    response: {
      head: () => undefined,
      write: (bytes) => {
        pieces.push(text(bytes));
        return false;
      },
      drained: () => new Promise((resolve) => (wake = resolve)),
      end: () => void (ended = true),
      closed: false,
      onClose: () => undefined,
    },
  };
}

function open(path: string, query: string, client: Slow): Promise<void> {
  const request: HttpRequest = {
    method: "GET",
    path,
    query,
    headers: {},
    remoteAddress: "127.0.0.1",
    clientCertificate: { commonName: "admin", organizations: ["system:masters"] },
    body: async () => utf8(""),
    async *pieces() {},
  };
  return createHandler(test.server, { record: () => undefined })(request, client.response);
}

it("a long list is made piece by piece, as its client takes it", async () => {
  fill();
  const client = slowClient();
  const done = open(pods, "resourceVersion=0", client);
  await clock.advance(100);
  expect(client.pieces).toHaveLength(1);
  expect(client.pieces[0]?.length).toBeLessThan(300_000);
  // Others are served meanwhile.
  expect((await test.send({ path: "/api/v1/namespaces/default/pods/p000001?resourceVersion=0" })).code).toBe(200);
  while (!client.ended()) {
    client.take();
    await clock.advance(1);
  }
  await done;
  expect(client.pieces.length).toBeGreaterThan(10);
  const list = JSON.parse(client.pieces.join("")) as { readonly kind: string; readonly items: readonly object[] };
  expect([list.kind, list.items.length]).toEqual(["PodList", count]);
  expect(list.items[7]).toMatchObject({ metadata: { name: "p000007", resourceVersion: "2" } });
});

it("a selector finds its objects in a long list", async () => {
  fill();
  const sent = test.send({ path: `${pods}?labelSelector=odd%3D1&resourceVersion=0` });
  await clock.advance(100);
  expect((await sent).json()["items"]).toHaveLength(count / 2);
});

it.each([100, 2_000])(
  "a page of %i with a selector is of one moment, whatever changes while it is read",
  async (limit) => {
    fill();
    const sent = test.send({
      path: `${pods}?labelSelector=odd%3D1&resourceVersion=1&resourceVersionMatch=NotOlderThan&limit=${limit}`,
    });
    await new Promise((resolve) => setImmediate(resolve)); // it is done, or waits for its next turn
    const name = `p${String(2 * limit - 1).padStart(6, "0")}`;
    test.server.cache.collection("pods").remove(utf8(`/registry/pods/default/${name}`), 1_001, 0);
    await clock.advance(100);
    const items = (await sent).json()["items"] as readonly object[];
    expect(items).toHaveLength(limit);
    expect(items.at(-1)).toMatchObject({ metadata: { name } });
  },
);

it("pages outlive a compaction: the client is told how to go on", async () => {
  for (const name of ["a", "b", "c"]) await test.send({ method: "POST", path: maps, body: { metadata: { name } } });
  type List = {
    readonly metadata: { readonly continue: string };
    readonly items?: readonly { metadata: { name: string } }[];
  };
  const read = async (token: string): Promise<List> =>
    (await test.send({ path: `${maps}?limit=1&continue=${encodeURIComponent(token)}` })).json() as List;
  const first = await read("");
  await test.send({ method: "POST", path: maps, body: { metadata: { name: "d" } } });
  expect((await read(first.metadata.continue)).items?.map(({ metadata }) => metadata.name)).toEqual(["b"]);
  await test.store.compact(await test.store.revision());
  const expired = await read(first.metadata.continue);
  expect(expired).toMatchObject({ reason: "Expired", code: 410 });
  expect((await read(expired.metadata.continue)).items?.map(({ metadata }) => metadata.name)).toEqual(["b"]);
});

it("a client that does not read its watch slows no other", async () => {
  const slow = slowClient();
  const idle = open(maps, "watch=1&resourceVersion=0&timeoutSeconds=60", slow);
  const quick = await test.send({ path: `${maps}?watch=1&resourceVersion=0&timeoutSeconds=60` });
  for (let index = 0; index < 50; index++) {
    await test.send({ method: "POST", path: maps, body: { metadata: { name: `m${index}` } } });
    await clock.advance(1);
  }
  expect(quick.events().filter(({ type }) => type === "ADDED")).toHaveLength(50);
  expect(slow.pieces.length).toBeLessThan(3);
  while (!slow.ended()) {
    slow.take();
    await clock.advance(1_000);
  }
  await idle;
  expect(slow.pieces.filter((line) => line.includes('"ADDED"'))).toHaveLength(50);
});

it("a watch whose initial events take longer than the history lasts misses nothing, also while changes go on", async () => {
  const names: string[] = [];
  const create = async (): Promise<void> => {
    names.push(`m${names.length}`);
    await test.send({ method: "POST", path: maps, body: { metadata: { name: names.at(-1) } } });
  };
  await create();
  const slow = slowClient();
  void open(maps, "watch=1&resourceVersion=0", slow);
  await clock.advance(1);
  for (let index = 0; index < 2 * historyEventsMin; index++) await create();
  await clock.advance(historyAgeMs + 1);
  // It reads twice as fast as objects are made, which come in bursts.
  for (let round = 0; round < 120; round++) {
    for (let index = 0; index < 10; index++) await create();
    for (let index = 0; index < 20; index++) {
      slow.take();
      await clock.advance(1);
    }
  }
  expect(slow.ended()).toBe(false);
  const events = slow.pieces.map((line) => JSON.parse(line) as { object: { metadata: { name: string } } });
  expect(events.map(({ object }) => object.metadata.name)).toEqual(names);
});

it("a long list in protobuf takes its items from what a watch has encoded", async () => {
  test = await createTestServer({ ...clock, soon: (callback) => void setImmediate(callback) });
  const headers = { accept: "application/vnd.kubernetes.protobuf" };
  const list = async () => concatBytes((await test.send({ path: `${pods}?resourceVersion=0`, headers })).writes);
  fill(keptListItemsMin);
  const encoded = await list();
  fill(keptListItemsMin);
  const watch = await test.send({ path: `${pods}?watch=true&resourceVersion=0`, headers });
  await expect.poll(() => watch.writes.length, { timeout: 30_000 }).toBe(keptListItemsMin);
  test.server.cache
    .collection("pods")
    .objects.forEach((_, cached) => cached.binary("protobuf v1", () => expect.unreachable()));
  expect(equalBytes(await list(), encoded)).toBe(true);
});
