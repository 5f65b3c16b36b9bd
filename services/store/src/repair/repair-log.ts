// Repairs what a member has stored for Raft: its WAL, `peers.json` and `identity.json`. Where the files still tell all
// that the member has promised, they are mended in place, which needs no quorum. Otherwise it returns as a new member.
import { RpcError, rpcStatus } from "@keelson/ports";
import { DamagedWal, type LoggedEntry, peerRecordsFile, readLogOwner, type WantedEntry } from "@keelson/replication";
import { storepb } from "@keelson/wire";
import { readIdentity } from "../identity.ts";
import { firstIdentity, identityFile, writeIdentity } from "../member/store-identity.ts";
import { unlessSilent } from "../recovery/survivors.ts";
import { peerAnswerMs } from "./limits.ts";
import { readEntryService } from "./peer-service.ts";
import { PeerSurvey } from "./peer-survey.ts";
import { Rejoin } from "./rejoin.ts";
import { atPeer, type RepairParts, untilDone } from "./repair-parts.ts";

/** Resolves with false if the service stops first. Throws AppError if there is no repair. */
export async function repairLog(parts: RepairParts): Promise<boolean> {
  const { note, network } = parts;
  if (note.kind === "log" && (await mendSmallFile(parts))) return true;
  const survey = new PeerSurvey(parts);
  const rejoin = await Rejoin.create(parts, survey);
  const mend = note.kind === "log" && note.code === "wal.damaged" ? await readDamagedWal(parts) : undefined;
  const registrations = [survey.registration, rejoin.registration];
  // Another member may be mending its own WAL, and lack an entry that this one has.
  if (mend !== undefined) registrations.push(readEntryService(mend.clusterId, (index) => mend.wal.entryAt(index)));
  const attempt = async (forMs: number): Promise<string | undefined> => {
    if (mend === undefined || rejoin.mayBeRemoved) return rejoin.attempt(forMs, { mayReplace: true });
    // Peers that are only just starting would replace this member a moment after they have failed to supply an entry.
    let isRefused = false;
    const fetch = async (wanted: WantedEntry): Promise<LoggedEntry | undefined> => {
      const answer = await fetchEntry(parts, survey.urls, { ...wanted, clusterId: mend.clusterId });
      isRefused ||= answer === "refused";
      return typeof answer === "string" ? undefined : answer;
    };
    if (!(await mend.wal.complete(fetch))) return rejoin.attempt(forMs, { mayReplace: isRefused });
    await parts.record("log");
    await parts.setAside.segmentsBefore(await mend.wal.write());
    return undefined;
  };
  return network.listening(registrations, () => untilDone(parts, attempt));
}

async function mendSmallFile(parts: RepairParts): Promise<boolean> {
  const { world, config, note, setAside, record } = parts;
  if (note.code === "raft.peers-damaged") {
    // The other members know what it said, and the next handshakes fill it again.
    await record("log");
    await setAside.peerRecords();
    return true;
  }
  const isIdentityLost =
    note.code === "store.identity-damaged" || (note.code === "store.identity-missing" && (await hasRunHere(parts)));
  const owner = isIdentityLost ? await readLogOwner(world.disk, config.walDir) : undefined;
  const first = firstIdentity(config);
  const isOther = ({ id }: { readonly id: bigint }): boolean => id === owner?.memberId && id !== first.memberId;
  if (owner === undefined || first.initialMembers.some(isOther)) return false;
  await record("log");
  await setAside.copy(`${config.dataDir}/${identityFile}`, identityFile);
  const { clusterId, memberId } = owner;
  await writeIdentity(world.disk, `${config.dataDir}/${identityFile}`, { ...first, clusterId, memberId });
  return true;
}

/** An interrupted restore leaves no `peers.json`, and a data directory whose disk is not mounted has no database. */
async function hasRunHere({ world: { disk }, config }: RepairParts): Promise<boolean> {
  return (await disk.exists(`${config.walDir}/${peerRecordsFile}`)) && (await disk.exists(`${config.dataDir}/data`));
}

async function readDamagedWal({
  world,
  config,
}: RepairParts): Promise<{ readonly wal: DamagedWal; readonly clusterId: bigint } | undefined> {
  const owner = await readIdentity(world.disk, `${config.dataDir}/${identityFile}`);
  const wal = await DamagedWal.read({ disk: world.disk, directory: config.walDir, owner });
  return wal && { wal, clusterId: owner.clusterId };
}

/** `refused`: a peer has answered that it cannot supply the entry. */
async function fetchEntry(
  parts: RepairParts,
  urls: readonly string[],
  request: storepb.ReadEntryRequest,
): Promise<LoggedEntry | "refused" | "unanswered"> {
  const ask = (url: string): Promise<storepb.ReadEntryResponse> =>
    atPeer(parts, url, (peer) => peer.unary(storepb.PeerRepair.ReadEntry, request, { timeoutMs: peerAnswerMs }));
  try {
    const { term, kind, data } = await Promise.any(urls.map(ask));
    return { term, entryKind: kind, data };
  } catch (error) {
    if (!(error instanceof AggregateError)) throw error;
    for (const one of error.errors) unlessSilent(one);
    const isRefusal = (one: unknown): boolean =>
      one instanceof RpcError && (one.status === rpcStatus.notFound || one.status === rpcStatus.unimplemented);
    return error.errors.some(isRefusal) ? "refused" : "unanswered";
  }
}
