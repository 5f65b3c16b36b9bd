// Proves where a member's identity comes from: the flags in a new cluster, the cluster when it joins, and its data
// directory afterwards. It does not join under an id that has run before, or force a new cluster while others respond.
import { AppError, utf8 } from "@keelson/base";
import type { ClusterDescription } from "@keelson/replication";
import { createMemoryDisk } from "@keelson/sim";
import { describe, expect, test } from "vitest";
import { parseStoreConfig, type StoreConfig } from "./config.ts";
import { claimIdentity, requireKnownFormat } from "./identity.ts";
import { firstIdentity, identityFile, writeIdentity } from "./member/store-identity.ts";

const url = (member: number): string => `http://127.0.0.1:${9_000 + member}`;

function config(
  state: "new" | "existing",
  cluster: readonly number[] = [1, 2, 3],
  ...more: readonly string[]
): StoreConfig {
  const parsed = parseStoreConfig(
    [
      ["--name", "m3"],
      ["--data-dir", "/m3"],
      ["--listen-peer-urls", url(3)],
      ["--initial-advertise-peer-urls", url(3)],
      ["--initial-cluster", cluster.map((member) => `m${member}=${url(member)}`).join(",")],
      ["--initial-cluster-state", state],
      more,
    ].flat(),
    {},
  );
  if (!parsed.ok) throw new Error(parsed.problems.join());
  return parsed.config;
}

function described(change: Partial<ClusterDescription> = {}, leaving = false): ClusterDescription {
  const members = [1, 2, 3].map((member) => ({
    id: BigInt(member * 1_000),
    name: member === 3 ? "" : `m${member}`,
    peerUrls: [url(member)],
    clientUrls: [],
    isLearner: member === 3,
  }));
  const conf = {
    voters: [1_000n, 2_000n],
    votersOutgoing: leaving ? [1_000n, 2_000n] : [],
    learners: [3_000n],
    learnersNext: [],
    autoLeave: leaving,
  };
  return { clusterId: 7n, mark: { conf, members, confIndex: 12 }, met: [], ...change };
}

const nobody = (): Promise<never> => Promise.reject(new AppError("raft.unreachable", "nobody is there"));

describe("the identity of a member", () => {
  test("of a new cluster is what the flags say, now and later", async () => {
    const disk = createMemoryDisk();
    const first = await claimIdentity(disk, config("new"), nobody);
    expect(first.initialMembers).toHaveLength(3);
    expect(first.initialConfIndex).toBe(0);
    expect(await claimIdentity(disk, config("new"), nobody)).toEqual(first);
    await expect(claimIdentity(disk, config("new", [2, 3]), nobody)).rejects.toMatchObject({
      code: "store.foreign-data",
    });
  });

  test("is refused if --wal-dir is empty while the data directory has the WAL", async () => {
    const disk = createMemoryDisk();
    const first = await claimIdentity(disk, config("new"), nobody);
    for (const directory of ["/m3/wal", "/fast"]) await disk.makeDirectory(directory);
    await (await disk.open("/m3/wal/1.wal", { create: true })).close();
    const elsewhere = config("new", [1, 2, 3], "--wal-dir=/fast");
    await expect(claimIdentity(disk, elsewhere, nobody)).rejects.toThrow("/m3/wal has one: move its files there");
    await disk.rename("/m3/wal/1.wal", "/fast/1.wal");
    expect(await claimIdentity(disk, elsewhere, nobody)).toEqual(first);
  });

  test("that has a WAL comes from the data directory, unless the flags name another member of its cluster", async () => {
    const disk = createMemoryDisk();
    const { clusterId, memberId } = await claimIdentity(disk, config("new"), nobody);
    await disk.makeDirectory("/m3/wal");
    await (await disk.open("/m3/wal/1.wal", { create: true })).close();
    for (const later of [
      config("new", [1, 2, 3, 4]),
      config("new", [1]),
      config("new", [1, 2, 3], "--initial-cluster-token=t"),
    ])
      expect(await claimIdentity(disk, later, nobody)).toMatchObject({ clusterId, memberId });
    const other = { ...config("new"), name: "m2", advertisePeerUrls: [url(2)] };
    await expect(claimIdentity(disk, other, nobody)).rejects.toThrow("belongs to member");
  });

  test("that has a new ID and no WAL is kept, unless that ID is another first member's", async () => {
    const disk = createMemoryDisk();
    const first = await claimIdentity(disk, config("new"), nobody);
    await writeIdentity(disk, `/m3/${identityFile}`, { ...first, memberId: 9n });
    expect(await claimIdentity(disk, config("new"), nobody)).toMatchObject({ memberId: 9n });
    const { memberId } = firstIdentity({ ...config("new"), advertisePeerUrls: [url(2)] });
    await writeIdentity(disk, `/m3/${identityFile}`, { ...first, memberId });
    await expect(claimIdentity(disk, config("new"), nobody)).rejects.toThrow("belongs to member");
  });

  test("is damaged after any flipped bit, also one in the name of its checksum", async () => {
    const disk = createMemoryDisk();
    await claimIdentity(disk, config("new"), nobody);
    const file = await disk.open(`/m3/${identityFile}`);
    const bytes = await file.read(0, await file.size());
    for (let bit = 0; bit < 8 * (bytes.length - 1); bit++) {
      await file.write(
        bytes.map((byte, at) => (at === bit >> 3 ? byte ^ (1 << (bit % 8)) : byte)),
        0,
      );
      await expect(claimIdentity(disk, config("new"), nobody), `bit ${bit}`).rejects.toMatchObject({
        code: "store.identity-damaged",
      });
    }
  });

  test("that joins is what the cluster says, also after it ended before its log had begun", async () => {
    const disk = createMemoryDisk();
    const joined = await claimIdentity(disk, config("existing"), async () => described());
    expect(joined).toMatchObject({ clusterId: 7n, memberId: 3_000n, initialConfIndex: 12 });
    const again = await claimIdentity(disk, config("existing", [1, 2, 3, 4, 5]), nobody);
    expect(again.initialMembers.map(({ id }) => id)).toEqual([1_000n, 2_000n, 3_000n]);
    expect(again.initialConfIndex).toBe(12);
  });

  test("is kept by who goes on alone, whatever the flags say later", async () => {
    const disk = createMemoryDisk();
    const { clusterId, memberId } = await claimIdentity(disk, config("new"), nobody);
    const forced = config("new", [1, 2, 3], "--force-new-cluster");
    const other = async (): Promise<ClusterDescription> => described({ clusterId });
    await expect(claimIdentity(disk, forced, other)).rejects.toThrow(
      `another member of the cluster answers at ${url(1)}`,
    );
    expect(await claimIdentity(disk, forced, nobody)).toMatchObject({ clusterId, memberId, isForced: true });
    expect(await claimIdentity(disk, config("new", [3]), nobody)).toMatchObject({ clusterId, memberId });
  });

  test("in a later format is refused by name, and left as it is", async () => {
    const disk = createMemoryDisk();
    await requireKnownFormat(disk, "/m3"); // an empty directory
    await claimIdentity(disk, config("new"), nobody);
    await requireKnownFormat(disk, "/m3");
    const file = await disk.open(`/m3/${identityFile}`);
    const later = utf8('{"version":2,"cluster":"c","members":[]}');
    await file.truncate(later.length);
    await file.write(later, 0);
    await expect(requireKnownFormat(disk, "/m3")).rejects.toThrow(
      "the data directory /m3 has format 2, this version reads up to format 1",
    );
  });

  test("is not taken from one who has run before, nor while the members are changing", async () => {
    const met = [{ id: 3_000n, incarnation: 5n, mountPoints: [] }];
    const known = claimIdentity(createMemoryDisk(), config("existing"), async () => described({ met }));
    await expect(known).rejects.toThrow("its data are lost");
    const busy = claimIdentity(createMemoryDisk(), config("existing"), async () => described({}, true));
    await expect(busy).rejects.toThrow("a membership change is in progress");
    let asked = 0;
    const late = await claimIdentity(createMemoryDisk(), config("existing"), async () => described({}, asked++ < 3));
    expect(late.memberId).toBe(3_000n);
  });
});
