// Returns a member that has lost its WAL to the cluster, as a new member. It has forgotten its votes and acknowledgements,
// so its old ID must never count again. A sound peer proposes the replacement (peer-service.ts), which needs a quorum
// of the others. None of its data is touched until that is committed.
import { AppError, messageOf } from "@keelson/base";
import { RpcError, type RpcRegistration, rpcStatus, unary } from "@keelson/ports";
import { hexId, isReplica, type Member, memberIdFrom, readLogOwner } from "@keelson/replication";
import { storepb } from "@keelson/wire";
import { readIdentity } from "../identity.ts";
import { identityFile, writeIdentity } from "../member/store-identity.ts";
import { unrepairable } from "./damage-note.ts";
import { peerChangeMs, peersListenMs } from "./limits.ts";
import type { PeerAnswer, PeerSurvey } from "./peer-survey.ts";
import { atPeer, type RepairParts } from "./repair-parts.ts";

type Owner = { readonly clusterId: bigint; readonly memberId: bigint };

/** With these, the files may as well be another store's, or a part of a copy. They wait for no peer. */
const doubtfulCodes = ["wal.foreign", "store.identity-missing", "store.identity-damaged"];

const interrupted =
  "If a restore or a copy was interrupted, repeat it into an empty directory. Otherwise restore a backup";

export class Rejoin {
  readonly #parts: RepairParts;
  readonly #survey: PeerSurvey;
  /** Whom the identity file and the WAL name, as far as they can be read. */
  readonly #owners: readonly Owner[];
  readonly #random: bigint;
  /** The member to replace, as last seen. A learner leaves the membership before its successor is added. */
  #lost: Member | undefined;
  #mayBeRemoved = false;

  static async create(parts: RepairParts, survey: PeerSurvey): Promise<Rejoin> {
    const { disk } = parts.world;
    const { dataDir, walDir } = parts.config;
    const identity = await readIdentity(disk, `${dataDir}/${identityFile}`).catch((error: unknown) => {
      if (error instanceof AppError && error.code === "store.identity-damaged") return undefined;
      throw error;
    });
    const owners = [identity, await readLogOwner(disk, walDir)].filter((owner) => owner !== undefined);
    return new Rejoin(parts, survey, parts.note.wasEmpty === true ? [] : owners);
  }

  private constructor(parts: RepairParts, survey: PeerSurvey, owners: readonly Owner[]) {
    this.#parts = parts;
    this.#survey = survey;
    this.#owners = owners;
    this.#random = new DataView(parts.world.entropy.bytes(8).slice().buffer).getBigUint64(0);
    const { note, config } = parts;
    if (note.lostLearner === undefined) return;
    const id = BigInt(`0x${note.lostLearner}`);
    this.#lost = { id, name: config.name, peerUrls: config.advertisePeerUrls, clientUrls: [], isLearner: true };
  }

  get registration(): RpcRegistration {
    return unary(storepb.PeerRepair.Identify, async () => ({ id: this.#id }));
  }

  /** The cluster has removed the old member ID, or may have, so the member must not start under it again. */
  get mayBeRemoved(): boolean {
    return this.#mayBeRemoved;
  }

  get #id(): bigint {
    return memberIdFrom(this.#random, this.#lost !== undefined && isReplica(this.#lost) ? "replica" : "member");
  }

  /** Resolves with what it waits for, or with undefined once the directory is the new member's. Throws AppError to give up. */
  async attempt(forMs: number, { mayReplace }: { readonly mayReplace: boolean }): Promise<string | undefined> {
    const { note } = this.#parts;
    const all = await this.#survey.ask();
    const isOwners = ({ clusterId }: PeerAnswer): boolean =>
      this.#owners.every((owner) => owner.clusterId === clusterId);
    const answers = this.#owners.length > 0 ? all.filter(isOwners) : await this.#survey.fittingFlags(all);
    const [newest] = answers;
    if (newest === undefined) {
      if (all.length > 0)
        throw unrepairable(note, `${otherCluster(all)}. Mount this member's own directory, or empty this one`);
      const mayWait = this.#survey.urls.length > 0 && !doubtfulCodes.includes(note.code);
      if (mayWait || forMs < peersListenMs) return "any other member";
      const remedy =
        note.code === "store.identity-missing" ? interrupted : "Mount its own directory, or restore a backup";
      throw unrepairable(note, `no other member answers, from which this one could be repaired. ${remedy}`);
    }
    const { members, conf } = newest.mark;
    if (conf.votersOutgoing.length > 0) return "the end of a membership change";
    if (members.some(({ id }) => id === this.#id)) {
      await this.#becomeMember(newest);
      return undefined;
    }
    const lost = this.#survey.selfAmong(members) ?? (this.#lost?.isLearner === true ? this.#lost : undefined);
    // A peer that lags may not know this member yet.
    if (lost === undefined && forMs < peersListenMs) return "a member that knows this one";
    if (lost === undefined) throw unrepairable(note, "the cluster has no member with this name and peer URL: add one");
    this.#requireOwnDirectory(lost, answers);
    if (!mayReplace) return "a member that has the damaged entries";
    if (lost.isLearner && lost.id !== this.#lost?.id) {
      // The removal can succeed and the addition fail. After a restart, only the note then knows that it was a member.
      await this.#parts.keepNote({ kind: "member", lostLearner: hexId(lost.id) });
      this.#mayBeRemoved = true;
    }
    this.#lost = lost;
    return this.#askForReplacement(lost, answers);
  }

  #requireOwnDirectory(lost: Member, answers: readonly PeerAnswer[]): void {
    const { config, note, network } = this.#parts;
    const isOwner = ({ id }: Member): boolean => id !== lost.id && this.#owners.some(({ memberId }) => memberId === id);
    const other = answers[0]?.mark.members.find(isOwner);
    if (other !== undefined)
      throw unrepairable(
        note,
        `these are the files of the member ${other.name || hexId(other.id)}. Mount this member's own`,
      );
    const recorded = answers.flatMap(({ met }) => met.filter(({ id }) => id === lost.id));
    for (const [i, directory] of [config.dataDir, config.walDir].entries()) {
      const now = network.mountPoints[i] ?? "";
      const missing = recorded.map(({ mountPoints }) => mountPoints[i] ?? "").find((was) => isBelow(was, now));
      if (missing === undefined) continue;
      const replace = `keelson store member replace ${hexId(lost.id)} ${config.advertisePeerUrls.join(",")}`;
      const what = `${directory} was on a disk at ${missing}, where nothing is mounted now`;
      throw new AppError("store.not-mounted", `${what}; mount it. To go on without that disk, run ${replace}`);
    }
  }

  async #askForReplacement(lost: Member, answers: readonly PeerAnswer[]): Promise<string> {
    const { config } = this.#parts;
    const problems: string[] = [];
    for (const { url, clusterId } of answers) {
      const request = {
        clusterId,
        lostId: lost.id,
        id: this.#id,
        peerUrls: [...config.advertisePeerUrls],
        isLearner: lost.isLearner,
      };
      try {
        await atPeer(this.#parts, url, (peer) =>
          peer.unary(storepb.PeerRepair.Rejoin, request, { timeoutMs: peerChangeMs }),
        );
        this.#mayBeRemoved = true;
        return "the replacement to be applied";
      } catch (error) {
        if (!(error instanceof RpcError)) throw error;
        if (error.status === rpcStatus.alreadyExists) throw duplicate(lost);
        problems.push(
          `${url}: ${error.status === rpcStatus.unimplemented ? "it cannot repair others" : messageOf(error)}`,
        );
      }
    }
    return `a quorum that replaces it (${problems.join("; ")})`;
  }

  /** A crash in between leaves the note, and the next start asks for another replacement. */
  async #becomeMember({ clusterId, mark }: PeerAnswer): Promise<void> {
    const { world, config, setAside, keepNote, record } = this.#parts;
    await keepNote({ kind: "member" });
    await record("member");
    await setAside.member();
    await writeIdentity(world.disk, `${config.dataDir}/${identityFile}`, {
      clusterId,
      memberId: this.#id,
      name: config.name,
      initialMembers: mark.members,
      initialConfIndex: mark.confIndex,
    });
  }
}

function isBelow(path: string, directory: string): boolean {
  return path !== directory && path.startsWith(directory.endsWith("/") ? directory : `${directory}/`);
}

function otherCluster(answers: readonly PeerAnswer[]): string {
  return `another cluster runs at ${answers.map(({ url }) => url).join(", ")}`;
}

function duplicate({ id, name }: Member): AppError {
  const what = `the member ${name || hexId(id)} is running elsewhere, with this one's name and peer URL`;
  return new AppError("store.duplicate-member", `${what}; stop one of the two, or give this one its own and add it`);
}
