// Proves that recorded incarnations survive a crash, that a different one is detected, and that a damaged file is
// rejected.
import { createPrng, text } from "@keelson/base";
import { writeAtomically } from "@keelson/process";
import { createMemoryDisk } from "@keelson/sim";
import { describe, expect, test } from "vitest";
import { openPeerRecords } from "./peer-records.ts";

describe("the peers that were met", () => {
  test("are known again after a crash, and with other data refused", async () => {
    const disk = createMemoryDisk();
    const peerRecords = await openPeerRecords(disk, "/wal");
    expect(await peerRecords.meet(1n, 11n)).toBe(true);
    expect(await Promise.all([peerRecords.meet(2n, 22n), peerRecords.meet(3n, 33n)])).toEqual([true, true]);
    disk.crash(createPrng("peers"));
    const again = await openPeerRecords(disk, "/wal");
    expect(again.met.map(({ id }) => id)).toEqual([1n, 2n, 3n]);
    expect([again.isKnownAs(1n, 11n), again.isKnownAs(1n, 12n), again.isKnownAs(4n, 44n)]).toEqual([true, false, true]);
    expect(await again.meet(2n, 23n)).toBe(false);
  });

  test("leave this member's own incarnation alone, for a log that lost it", async () => {
    const disk = createMemoryDisk();
    const peerRecords = await openPeerRecords(disk, "/wal");
    await peerRecords.saveOwn(7n);
    await peerRecords.meet(1n, 11n);
    const again = await openPeerRecords(disk, "/wal");
    expect([again.own, again.isKnownAs(1n, 12n)]).toEqual([7n, false]);
  });

  test("of versions that do not tell are neither noted nor refused", async () => {
    const peerRecords = await openPeerRecords(createMemoryDisk(), "/wal");
    expect(await peerRecords.meet(1n, 0n)).toBe(true);
    expect(peerRecords.met).toEqual([]);
    await peerRecords.meet(1n, 11n);
    expect(await peerRecords.meet(1n, 0n)).toBe(true);
  });

  test("keep what they have reported, once that is saved", async () => {
    const disk = createMemoryDisk();
    const peerRecords = await openPeerRecords(disk, "/wal");
    await peerRecords.meet(1n, 11n);
    peerRecords.noteMountPoints(1n, ["/data", "/fast"]);
    for (const applied of [7, 5]) peerRecords.noteApplied(1n, applied);
    await peerRecords.saveReports();
    disk.crash(createPrng("peers"));
    const again = await openPeerRecords(disk, "/wal");
    expect([again.appliedBy(1n), again.met[0]?.mountPoints]).toEqual([7, ["/data", "/fast"]]);
  });

  test("are not taken from a file with another digit, which would reject a sound member", async () => {
    const disk = createMemoryDisk();
    await (await openPeerRecords(disk, "/wal")).meet(1n, 0xabcn);
    const changed = text(disk.peek("/wal/peers.json")).replace("0abc", "0abd");
    await writeAtomically(disk, { path: "/wal/peers.json", text: changed });
    await expect(openPeerRecords(disk, "/wal")).rejects.toMatchObject({ code: "raft.peers-damaged" });
  });

  test("are taken from a file without a checksum, but not from one whose checksum has another name", async () => {
    const disk = createMemoryDisk();
    await (await openPeerRecords(disk, "/wal")).meet(1n, 11n);
    const { checksum, ...fields } = JSON.parse(text(disk.peek("/wal/peers.json"))) as Record<string, unknown>;
    await writeAtomically(disk, { path: "/wal/peers.json", text: JSON.stringify(fields) });
    expect((await openPeerRecords(disk, "/wal")).isKnownAs(1n, 12n)).toBe(false);
    await writeAtomically(disk, { path: "/wal/peers.json", text: JSON.stringify({ ...fields, checksuM: checksum }) });
    await expect(openPeerRecords(disk, "/wal")).rejects.toMatchObject({ code: "raft.peers-damaged" });
  });

  test("are not guessed from a damaged file", async () => {
    const disk = createMemoryDisk();
    await (await openPeerRecords(disk, "/wal")).meet(1n, 11n);
    disk.rot("/wal/peers.json", 0);
    await expect(openPeerRecords(disk, "/wal")).rejects.toMatchObject({ code: "raft.peers-damaged" });
  });
});
