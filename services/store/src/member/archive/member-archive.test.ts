// Proves, on a virtual clock, what a member's archive does over time and under faults, as the History service shows it.
// The simulator covers crashes and several members.
import { noCompression } from "@keelson/archive/testing";
import { AppError, type Init, logIndex, must, term, text, utf8 } from "@keelson/base";
import { createStoreState, encodeProposal, type StoreState } from "@keelson/etcd";
import type { Disk, OwnedScope, RpcChannel, RpcMethod, RpcRegistration } from "@keelson/ports";
import { createScope, Turns } from "@keelson/process";
import type { RaftStatus } from "@keelson/replication";
import { createMemoryDisk, createVirtualClock, MemoryStorage, silentTelemetry } from "@keelson/sim";
import type { MemoryDisk, VirtualClock } from "@keelson/sim";
import { erasuresPrefix, holdsPrefix, storepb } from "@keelson/wire";
import { expect, test } from "vitest";
import { parseStoreConfig } from "../../config.ts";
import { archiveTransferService } from "../../rpc/archive-transfer.ts";
import { historyService } from "../../rpc/history.ts";
import type { StoreNode } from "../store-node.ts";
import { scrubRoundMs } from "./limits.ts";
import { MemberArchive } from "./member-archive.ts";

const { History } = storepb;
const secret = "/registry/secrets/ns/token";

class Member {
  readonly disk: MemoryDisk;
  readonly state: StoreState;
  readonly clock: VirtualClock;
  readonly scope: OwnedScope;
  readonly archive: MemberArchive;
  readonly #services: RpcRegistration[];
  isDiskFull = false;
  isOutOfSpace = false;
  wallOffsetMs: number;
  leader: bigint | undefined = 1n;

  constructor(flags: string, given: Partial<Pick<Member, "disk" | "state" | "clock" | "wallOffsetMs">> = {}) {
    const clock = given.clock ?? createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
    this.disk = given.disk ?? createMemoryDisk();
    this.state = given.state ?? createStoreState({ storage: new MemoryStorage() });
    this.wallOffsetMs = given.wallOffsetMs ?? 0;
    this.scope = createScope("member", { clock, onFailure: (_, error) => expect.unreachable(String(error)) });
    const parsed = parseStoreConfig(["--archive", ...flags.split(" ").filter(Boolean)], {});
    const { state } = this;
    const turns = new Turns(clock);
    const open: Disk["open"] = (path, how) =>
      this.isDiskFull && how?.create === true
        ? Promise.reject(new AppError("disk.full", "no space left"))
        : this.disk.open(path, how);
    this.clock = clock;
    this.archive = new MemberArchive({
      settings: must(parsed.ok ? parsed.config.archive : undefined, "the flags are valid"),
      state,
      clusterId: 7n,
      clock: { ...clock, wallMs: () => clock.wallMs() + this.wallOffsetMs },
      disk: new Proxy(this.disk, {
        get: (disk, name) => (name === "open" ? open : Reflect.get(disk, name).bind(disk)),
      }),
      compression: noCompression,
      scope: this.scope,
      telemetry: silentTelemetry,
      turns,
      diskSpace: () => ({ totalBytes: 1e9, freeBytes: 1e9 }),
      onReleased: () => state.sweep(Infinity),
    });
    const node = {
      state,
      archive: this.archive,
      barrier: { wait: () => Promise.resolve() },
      admission: { turns, awaitRoom: () => Promise.resolve() },
    };
    this.#services = [...historyService(node as unknown as StoreNode), ...archiveTransferService(() => this.archive)];
  }

  async start(peer?: Member): Promise<this> {
    const members = peer === undefined ? [{ id: 1n }] : [{ id: 1n }, { id: 2n }];
    const channel = { unary: peer?.call.bind(peer), close: () => undefined } as unknown as RpcChannel;
    const peers = {
      status: () => ({ memberId: 1n, members, leader: this.leader }) as unknown as RaftStatus,
      connect: () => channel,
    };
    await this.archive.start({ peers, caughtUp: () => Promise.resolve(), isOutOfSpace: () => this.isOutOfSpace });
    return this;
  }

  call<Request, Response>(method: RpcMethod<Request, Response>, request: Init<Request>): Promise<Response> {
    const { handler } = must(
      this.#services.find((one) => one.method.path === method.path),
      "it is served",
    );
    const unary = handler as unknown as (request: Request) => Promise<Init<Response>>;
    return unary(method.decodeRequest(method.encodeRequest(request))).then((response) =>
      method.decodeResponse(method.encodeResponse(response)),
    );
  }

  apply(proposal: Init<storepb.Proposal>): number {
    const { state } = this;
    state.applyBatch([{ index: logIndex(state.appliedIndex + 1), term: term(1), payload: encodeProposal(proposal) }]);
    state.sweep(Infinity);
    this.archive.applied();
    return state.revision;
  }

  put(key: string, value: string): number {
    return this.apply({ put: { key: utf8(key), value: utf8(value) } });
  }

  /** Compacts everything, and lets time pass. */
  async compact(seconds = 2): Promise<void> {
    this.apply({ compaction: { revision: this.state.revision } });
    await this.clock.advance(seconds * 1000);
  }

  async valueAt(key: string, revision: number): Promise<string | undefined> {
    const [kv] = (await this.call(History.Range, { key: utf8(key), revision })).kvs;
    return kv && text(kv.value);
  }

  status(): Promise<storepb.HistoryStatusResponse> {
    return this.call(History.Status, {});
  }

  hasOnDisk(value: string): boolean {
    return this.disk.paths().some((path) => text(this.disk.peek(path)).includes(value));
  }
}

test("compacted revisions are read from the archive, but only by callers that ask for it", async () => {
  const member = await new Member("").start();
  const revisions = [member.put("/a", "one"), member.put("/b", "never changed"), member.put("/a", "two")];
  member.apply({ deleteRange: { key: utf8("/a") } });
  await member.compact();
  expect(member.state.retainedRevision).toBe(5);
  expect(await Promise.all([1, 3, 4, 5].map((at) => member.valueAt("/a", at)))).toEqual([
    undefined,
    "one",
    "two",
    undefined,
  ]);
  expect([await member.valueAt("/b", 2), await member.valueAt("/b", 3)]).toEqual([undefined, "never changed"]);
  expect((await member.call(History.Revisions, { revisions, archived: true })).revisions).toHaveLength(3);
  expect((await member.call(History.Scan, { archived: true, until: 3 })).revisions).toHaveLength(2);
  expect((await member.call(History.Revisions, { revisions })).revisions).toEqual([]);
  expect(await member.call(History.Scan, {})).toMatchObject({ revisions: [], compactedRevision: 5, hasArchive: true });
});

test("history ends with the retention period, unless a tag holds it or only the clock has jumped", async () => {
  const member = await new Member("--archive-retention=70s").start();
  for (let i = 0; i < 3; i++) {
    member.put("/a", `value ${i}`);
    await member.compact(20);
  }
  member.put(`${holdsPrefix}tag`, '{"revision":3}');
  member.wallOffsetMs = 365 * 86_400_000;
  await member.compact();
  expect(await member.status()).toMatchObject({ archivedFrom: 0 });
  member.wallOffsetMs = 0;
  await member.compact(100);
  expect(await member.status()).toMatchObject({ archivedFrom: 3, isCutBySize: false, warnings: [] });
  expect(await member.valueAt("/a", 3)).toBe("value 1");
  await expect(member.valueAt("/a", 2)).rejects.toThrow("required revision has been compacted");
  member.apply({ deleteRange: { key: utf8(`${holdsPrefix}tag`) } });
  await member.compact(4);
  expect([(await member.status()).archivedFrom, member.hasOnDisk("value 1")]).toEqual([5, false]);
});

test("a member whose clock is a year ahead from its start loses little, and has the rest again afterwards", async () => {
  const member = await new Member("--archive-retention=140s").start();
  for (let i = 0; i < 6; i++) {
    member.put("/a", `value ${i}`);
    await member.compact(21);
  }
  await member.scope.stop();
  const { disk, state, clock } = member;
  const restarted = await new Member("--archive-retention=140s", {
    disk,
    state,
    clock,
    wallOffsetMs: 365 * 86_400_000,
  }).start();
  await restarted.compact(7);
  expect((await restarted.status()).archivedFrom).toBe(7);
  restarted.wallOffsetMs = 0;
  await restarted.compact(1);
  expect((await restarted.status()).archivedFrom).toBe(2);
});

test("a member without a leader drops nothing, because it may not know of a tag", async () => {
  const member = await new Member("--archive-retention=7s").start();
  member.put("/a", "one");
  member.leader = undefined;
  await member.compact(10);
  expect(await member.valueAt("/a", 1)).toBeUndefined();
  member.leader = 1n;
  await member.compact();
  expect((await member.status()).archivedFrom).toBe(2);
});

test("the size limit is at most half of the file system", async () => {
  expect((await new Member("--archive-bytes=0").status()).bytesMax).toBe(5e8);
});

test("the size limit cuts history short and says so, and gives way to a tag", async () => {
  const member = await new Member("--archive-bytes=5000").start();
  const grow = async (): Promise<void> => {
    for (let i = 0; i < 8; i++) {
      member.put(`/key-${member.state.revision}`, "x".repeat(1_000));
      await member.compact();
    }
  };
  await grow();
  const cut = await member.status();
  expect(cut).toMatchObject({ isCutBySize: true, archivedFrom: 5, warnings: [] });
  expect(cut.bytes).toBeLessThanOrEqual(5_000);
  member.put(`${holdsPrefix}tag`, '{"revision":6}');
  await grow();
  expect(await member.status()).toMatchObject({ archivedFrom: 6, warnings: [expect.stringContaining("a tag holds")] });
});

test("a secret's value is erased within the period after it was replaced, however old it is", async () => {
  const member = await new Member("--archive-secret-retention=96s").start();
  const first = member.put(secret, "first-value");
  await member.compact(200);
  member.put(secret, "SECOND");
  await member.compact(90);
  expect(await member.valueAt(secret, first)).toBe("first-value");
  await member.compact(6);
  expect([await member.valueAt(secret, first), member.hasOnDisk("first-value")]).toEqual(["", false]);
  expect(await member.valueAt(secret, first + 1)).toBe("SECOND");
});

test("an erased value is hidden at once, and removed when the disk allows it", async () => {
  const member = await new Member("").start();
  const leaked = member.put("/a", "leaked");
  member.put("/a", "SAFE");
  await member.compact();
  member.isDiskFull = true;
  member.put(`${erasuresPrefix}/a`, "{}");
  await member.compact();
  expect([await member.valueAt("/a", leaked), member.hasOnDisk("leaked")]).toEqual(["{}    ", true]);
  expect((await member.status()).warnings).toContain("the archive cannot erase values: no space left");
  member.isDiskFull = false;
  await member.compact(10);
  expect([member.hasOnDisk("leaked"), (await member.status()).warnings]).toEqual([false, []]);
  expect(await member.valueAt("/a", leaked + 1)).toBe("SAFE");
});

test("while it cannot be written the sweep waits, until the store needs the space", async () => {
  const member = await new Member("").start();
  member.put("/a", "one");
  await member.compact();
  member.isDiskFull = true;
  member.put("/a", "two");
  member.put("/a", "three");
  await member.compact();
  expect([member.state.retainedRevision, await member.valueAt("/a", 3)]).toEqual([2, "two"]);
  member.isOutOfSpace = true;
  await member.compact(3);
  expect(member.state.retainedRevision).toBe(4);
  member.isDiskFull = false;
  await member.compact(10);
  const warnings = ["revisions 3 to 4 are missing, so the history up to them cannot be read"];
  expect(await member.status()).toMatchObject({ archivedFrom: 4, warnings });
});

test("a member that got a snapshot fetches the history, and repairs a damaged segment from its peer", async () => {
  const peer = await new Member("").start();
  for (const value of ["one", "two", "three"]) peer.put("/a", value);
  await peer.compact();
  const member = new Member("", { clock: peer.clock });
  const loader = member.state.beginLoad();
  for (const chunk of peer.state.dump().chunks) loader.push(chunk);
  loader.finish();
  await member.start(peer);
  await expect(member.valueAt("/a", 2)).rejects.toThrow("still fetching the history");
  await member.compact();
  expect(await member.valueAt("/a", 3)).toBe("two");

  member.disk.rot(must(member.disk.paths()[0], "it has a segment"), 10);
  await expect(member.call(History.Scan, { archived: true })).rejects.toThrow("-0000000000000004.seg is damaged");
  await member.compact(3);
  expect((await member.call(History.Scan, { archived: true })).revisions).toHaveLength(3);
  expect(await member.status()).toMatchObject({ archivedFrom: 0, warnings: [] });
});

test.each(["damaged", "removed"])("a segment that is %s is fetched again before anybody reads it", async (harm) => {
  const peer = await new Member("").start();
  const member = await new Member("", { clock: peer.clock }).start(peer);
  for (const one of [peer, member]) {
    for (const value of ["one", "two", "three"]) one.put("/a", value);
    await one.compact();
  }
  const path = must(member.disk.paths()[0], "it has a segment");
  const [before] = member.archive.parts.archive.segments;
  if (harm === "removed") await member.disk.remove(path);
  else member.disk.rot(path, 10);
  await member.clock.advance(3 * scrubRoundMs);
  expect([member.disk.paths(), member.archive.parts.archive.segments[0] === before]).toEqual([[path], false]);
  expect(await member.valueAt("/a", 2)).toBe("one");
  expect(await member.status()).toMatchObject({ archivedFrom: 0, warnings: [] });
});

test("a revision's age is what its cause says, but not more than that of an earlier one", async () => {
  const member = await new Member("").start();
  const nowMs = member.clock.wallMs();
  for (const at of [nowMs - 5_000, 1, nowMs + 1e9])
    member.apply({ put: { key: utf8("/a") }, cause: utf8(JSON.stringify({ why: '{"at":2}', at })) });
  await member.compact();
  const size = { limit: 9, bytesMax: 9 };
  const rows = await member.archive.parts.archive.read((reader) => reader.scan({ after: 0, last: 9 }, size));
  expect(rows.map(({ timeMs }) => timeMs - nowMs)).toEqual([-5_000, -5_000, 0]);
  expect((await member.status()).oldestTimeMs).toBe(nowMs - 5_000);
});

test("the archive is off by default, and its flags are then rejected", () => {
  expect(parseStoreConfig([], {})).toMatchObject({ config: { archive: undefined } });
  expect(parseStoreConfig(["--archive-bytes=1"], {}).ok).toBe(false);
  expect(parseStoreConfig(["--archive=false", "--archive-bytes=1"], {})).toMatchObject({
    config: { archive: undefined },
    warnings: ["--archive-bytes has no effect without --archive"],
  });
  expect(parseStoreConfig(["--archive", "--archive-retention=-1h"], {}).ok).toBe(false);
});
