// What a member reports about its archive, by RPC and as metrics.
import type { RevisionRange } from "@keelson/archive";
import type { Metrics } from "@keelson/ports";
import type { storepb } from "@keelson/wire";
import type { CatchUp } from "./catch-up.ts";
import type { MemberArchive } from "./member-archive.ts";

type ArchiveStatus = Omit<storepb.HistoryStatusResponse, "lineageId">;

export function archiveStatus(member: MemberArchive): ArchiveStatus {
  const { archive, settings } = member.parts;
  const { horizon } = archive;
  const stated = (limit: number): number => (limit === Infinity ? 0 : Math.round(limit));
  const jumps = archive.segments.filter(({ summary }) => summary.revisions === 0 && !summary.isThinned);
  return {
    hasArchive: true,
    archivedFrom: member.readableFrom,
    oldestTimeMs: member.oldestTimeMs,
    archivedRevision: member.archivedRevision,
    thinnedRevision: member.thinnedRevision,
    bytes: archive.bytes,
    bytesMax: stated(settings.bytesMax),
    retentionMs: stated(settings.retentionMs),
    secretRetentionMs: stated(settings.secrets.retentionMs),
    isCutBySize: horizon?.reason === "size" && horizon.timeMs > member.maintenance.nowMs - settings.retentionMs,
    warnings: warningsOf(member),
    jumps: jumps.map(({ summary: { after, last } }) => ({ after, last })),
  };
}

function warningsOf({ parts: { archive, settings }, catchUp, maintenance, failures, isOpen }: MemberArchive): string[] {
  if (!isOpen) return failures.warnings;
  const warnings = [...failures.warnings, ...archive.faults.map(({ message }) => `the archive's ${message}`)];
  warnings.push(...catchUp.holes.flatMap((hole) => holeWarning(catchUp, hole) ?? []));
  const held = archive.bytes > settings.bytesMax ? maintenance.held[0] : undefined;
  if (held !== undefined)
    warnings.push(`the archive exceeds its size limit, because a tag holds the history since revision ${held}`);
  return warnings;
}

/** A hole at the very beginning may only be what was compacted before any member had an archive. */
function holeWarning(catchUp: CatchUp, hole: RevisionRange): string | undefined {
  const revisions = `revisions ${hole.after + 1} to ${hole.last}`;
  const [silent] = catchUp.silent;
  if (!catchUp.isLost(hole))
    return hole.after > 0 || catchUp.hasSource ? `this member is still fetching ${revisions}` : undefined;
  if (silent !== undefined)
    return `this member lacks ${revisions}, and cannot get them from member ${silent.toString(16)}`;
  return hole.after > 0 ? `${revisions} are missing, so the history up to them cannot be read` : undefined;
}

export function registerArchiveMetrics(metrics: Metrics, member: MemberArchive): () => void {
  const gauge = (name: string, help: string, read: (status: ArchiveStatus) => number) => ({
    instrument: metrics.gauge(name, help),
    read,
  });
  const gauges = [
    gauge("keelson_store_archive_bytes", "Size of the archive.", ({ bytes }) => bytes),
    gauge("keelson_store_archive_limit_bytes", "Size limit of the archive; 0: none.", ({ bytesMax }) => bytesMax),
    gauge("keelson_store_archive_oldest_revision", "Where the history begins.", ({ archivedFrom }) => archivedFrom),
    gauge(
      "keelson_store_archive_oldest_timestamp_seconds",
      "Time of the oldest change in the history; 0: unknown.",
      ({ oldestTimeMs }) => oldestTimeMs / 1000,
    ),
    gauge(
      "keelson_store_archive_pending_revisions",
      "Applied revisions that are not archived yet.",
      ({ archivedRevision }) => member.parts.state.revision - archivedRevision,
    ),
    gauge(
      "keelson_store_archive_cut_by_size",
      "1 while the size limit makes the history shorter than the retention period.",
      ({ isCutBySize }) => Number(isCutBySize),
    ),
    gauge("keelson_store_archive_warnings", "Problems of the archive.", ({ warnings }) => warnings.length),
  ];
  return metrics.onCollect(() => {
    const status = archiveStatus(member);
    for (const { instrument, read } of gauges) instrument.set(read(status));
  });
}
