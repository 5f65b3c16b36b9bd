// keelson.store.v1.ArchiveTransfer: serves this member's segments to its peers, on the peer URLs.
import { AppError } from "@keelson/base";
import { RpcError, rpcStatus, unary, type RpcRegistration } from "@keelson/ports";
import { storepb } from "@keelson/wire";
import { transferBytes } from "../member/archive/limits.ts";
import type { MemberArchive } from "../member/archive/member-archive.ts";

/** `current` is undefined while the member starts. */
export function archiveTransferService(current: () => MemberArchive | undefined): RpcRegistration[] {
  const archiveOf = (clusterId: bigint): MemberArchive => {
    const member = current();
    if (member === undefined) throw new RpcError(rpcStatus.unavailable, "the member is starting");
    if (clusterId !== member.parts.clusterId) throw new RpcError(rpcStatus.failedPrecondition, "cluster id mismatch");
    return member;
  };
  return [
    unary(storepb.ArchiveTransfer.List, async ({ clusterId }) => listOf(archiveOf(clusterId))),
    unary(storepb.ArchiveTransfer.Read, ({ clusterId, name, offset }) =>
      archiveOf(clusterId).parts.archive.read(async ({ segments }) => {
        const segment = segments.find(({ id }) => id === name);
        if (segment === undefined || offset < 0) throw new RpcError(rpcStatus.notFound, "no such segment");
        try {
          // A damaged segment leaves the list here, and is not offered again.
          if (offset === 0) await segment.verify();
          return { bytes: await segment.read(offset, transferBytes) };
        } catch (error) {
          throw error instanceof AppError ? new RpcError(rpcStatus.dataLoss, error.message) : error;
        }
      }),
    ),
  ];
}

function listOf(member: MemberArchive): storepb.SegmentList {
  const { segments, horizon } = member.parts.archive;
  return {
    segments: segments.map(({ id, bytes, summary: { after, last } }) => ({ name: id, after, last, bytes })),
    pendingAfter: Math.max(member.archivedRevision, 1),
    isStalled: !member.isSealing,
    droppedRevision: horizon?.revision ?? 0,
    droppedTimeMs: horizon?.timeMs ?? 0,
    isDroppedBySize: horizon?.reason === "size",
  };
}
