// Tests the history beyond the store's compaction: the same answers, upstream's 410, and versions that are not whole.
import { must } from "@keelson/base";
import type { ApiTransport } from "@keelson/control";
import type { Blame, Change, ObjectDiff, Retention } from "@keelson/history";
import { HistoryClient } from "@keelson/history/client";
import { createVirtualClock, type VirtualClock } from "@keelson/sim";
import type { UndoPlan } from "@keelson/undo";
import { beforeEach, expect, it } from "vitest";
import { askHistory, historyRoot } from "../testing/history-client.ts";
import { createTestServer, type TestServer } from "../testing/test-server.ts";

const maps = "/api/v1/namespaces/default/configmaps";
const secrets = "/api/v1/namespaces/default/secrets";
const leases = "/apis/coordination.k8s.io/v1/namespaces/default/leases";

let test: TestServer;
let clock: VirtualClock;
beforeEach(async () => {
  clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  test = await createTestServer(clock);
});

/** Returns the revision of the write. */
async function write(method: string, path: string, body?: object, session = path): Promise<number> {
  const type = method === "PATCH" ? "application/merge-patch+json" : "application/json";
  const headers = { "content-type": type, "keelson-session": `${method} ${session}` };
  const answer = await test.send({ method, path, body, headers });
  expect(answer.code, answer.text()).toBeLessThan(300);
  return test.store.revision();
}
const items = async <Item>(target: string): Promise<Item[]> =>
  (await askHistory<{ items: Item[] }>(test, target)).items;
const exact = (revision: number): string => `resourceVersion=${revision}&resourceVersionMatch=Exact`;

it("gives the same answers after the store has compacted what it archived", async () => {
  const created = await write("POST", maps, { metadata: { name: "a" }, data: { size: "1" } });
  const changed = await write("PATCH", `${maps}/a`, { data: { size: "2" } });
  const deleted = await write("DELETE", `${maps}/a`);
  const object = "object=cm/a&namespace=default";
  const targets = [
    ...[`changes?${object}&patch=true`, `changes/${changed}`, `revisions/${created}`, `diffs?since=${created}`],
    ...[`blames?${object}&until=${changed}`, `explanations?${object}&until=${changed}`, `records?since=${created}`],
    ...[`undoplans?revision=${deleted}`, `undoplans?${object}&to=${created}`, `states?until=${created}&limit=50`],
  ];
  const answers = (): Promise<unknown[]> => Promise.all(targets.map((target) => askHistory(test, target)));
  const before = await answers();
  test.store.archive(deleted);
  expect(await answers()).toEqual(before);
  await askHistory(test, `tags?name=early&at=${created}`, { method: "POST" });
  expect(await items("tags")).toMatchObject([{ revision: created, isKept: true }]);
  expect(await askHistory<Retention>(test, "retention")).toMatchObject({ oldest: { revision: 1 }, warnings: [] });
});

it("serves an Exact list from the archive in pages, and other reads of that revision are too old", async () => {
  for (const name of ["a", "b", "c"]) await write("POST", maps, { metadata: { name } });
  const then = await test.store.revision();
  const ordinary = (await test.send({ path: `${maps}?limit=1` })).json()["metadata"] as { continue: string };
  await write("DELETE", `${maps}/b`);
  test.store.archive(await write("DELETE", `${maps}/c`));

  const first = (await test.send({ path: `${maps}?${exact(then)}&limit=1` })).json();
  const metadata = first["metadata"] as { continue: string };
  expect(metadata).toEqual({ resourceVersion: String(then), continue: metadata.continue });
  const rest = (await test.send({ path: `${maps}?continue=${metadata.continue}` })).json();
  expect(rest["items"]).toMatchObject([{ metadata: { name: "b" } }, { metadata: { name: "c" } }]);
  const named = await test.send({ path: `${maps}?${exact(then)}&fieldSelector=metadata.name=b` });
  expect(named.json()["items"]).toMatchObject([{ metadata: { name: "b" } }]);

  expect((await test.send({ path: `${maps}?resourceVersion=${then}&limit=500` })).code).toBe(410);
  expect((await test.send({ path: `${maps}?continue=${ordinary.continue}` })).code).toBe(410);
  await test.store.compact(then + 1);
  expect((await test.send({ path: `${maps}?${exact(then)}` })).code).toBe(410);
});

it("never takes an expired Secret for a whole one", async () => {
  for (const name of ["a", "b"]) await write("POST", secrets, { metadata: { name }, stringData: { key: "old" } });
  const created = await write("POST", secrets, { metadata: { name: "c" }, stringData: { key: "old" } }, "c");
  const labelled = await write("PATCH", `${secrets}/c`, { metadata: { labels: { team: "x" } } });
  await write("DELETE", `${secrets}/a`, undefined, "both");
  const deleted = await write("DELETE", `${secrets}/b`, undefined, "both");
  test.store.archive(deleted);
  test.store.expireSecrets(deleted);

  const object = "object=secret/c&namespace=default&showSecrets=true";
  const expired = { message: "its earlier contents have expired from the history", isForceable: false };
  for (const [query, names] of [
    [`revision=${deleted}&showSecrets=true`, ["a", "b"]],
    [`revision=${labelled}&showSecrets=true`, ["c"]],
    [`${object}&to=${created}`, ["c"]],
    [`object=ns/default&to=${created}&showSecrets=true`, ["c", "a", "b"]],
  ] as const) {
    const conflicts = names.map((name) => ({ ...expired, object: `secret/${name}` }));
    expect(await askHistory<UndoPlan>(test, `undoplans?${query}`)).toMatchObject({ steps: [], conflicts, notes: [] });
  }
  const [change] = await items<Change>(`changes?${object}`);
  expect(change).toMatchObject({ did: "changed it (the earlier contents have expired from the history)", fields: [] });
  const { lines } = await askHistory<Blame>(test, `blames?${object}`);
  expect(lines.filter(({ revision }) => revision !== undefined)).toEqual([]);
  const list = await test.send({ path: `${secrets}?${exact(created)}` });
  expect(list.headers["warning"]).toContain("some secrets show only a name");
  expect(list.json()["items"]).toHaveLength(3);
});

it("follows the thinning of a Lease's renewals, and claims no renewal time that it does not know", async () => {
  const spec = (second: number): object => ({ spec: { renewTime: `2026-01-01T00:00:0${second}.000000Z` } });
  const revisions = [await write("POST", leases, { metadata: { name: "l" }, ...spec(0) })];
  for (const second of [1, 2, 3, 4]) revisions.push(await write("PATCH", `${leases}/l`, spec(second)));
  const [created = 0, , middle = 0, , last = 0] = revisions;
  const object = "object=lease/l&namespace=default";
  expect(await items(`changes?${object}`)).toHaveLength(5);
  test.store.archive(last);
  test.store.thin(revisions.slice(1, -1));

  expect(await items<Change>(`changes?${object}`)).toMatchObject([{ revision: last }, { revision: created }]);
  expect(test.server.history.index.at(middle)).toBeUndefined();
  expect((await test.send({ path: `${historyRoot}/changes/${middle}` })).text()).toContain("renewed a Lease");
  expect(await items<ObjectDiff>(`diffs?${object}&since=${middle}`)).toEqual([]);
  const { lines } = await askHistory<Blame>(test, `blames?${object}&until=${middle}`);
  expect(lines.filter(({ isApproximate }) => isApproximate).map(({ path }) => path)).toEqual(["spec.renewTime"]);
  expect((await test.send({ path: `${leases}?${exact(middle)}` })).headers["warning"]).toContain("few renewals");
});

it("has its client ask again while a long history is being indexed", async () => {
  const revision = await test.store.revision();
  const history = must(test.store.history, "the store has one");
  const scan = history.scan.bind(history);
  const firstPageMs = 15_000;
  history.scan = async (after, options) => {
    await new Promise<void>((resolve) => void clock.after(firstPageMs, resolve));
    return scan(after, { ...options, until: after === 0 ? 10 : revision });
  };
  const send = async (method: string, path: string) => {
    const answer = await test.send({ method, path });
    return { code: answer.code, body: answer.json() };
  };
  const progress: string[] = [];
  const client = new HistoryClient({ send } as unknown as ApiTransport, (message) => progress.push(message));
  const asked = client.get("revisions/now");
  await clock.advance(4 * firstPageMs);
  expect(await asked).toMatchObject({ revision });
  expect(progress[0]).toBe("the API server is indexing the history, and has reached revision 10");
});
