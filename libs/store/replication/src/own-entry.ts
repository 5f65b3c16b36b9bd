// Keeps a member's own entry in the membership up to date. The name and client URLs are updated whenever they differ
// from the flags. The peer URLs are updated once after startup, and only if the flags changed since the last run (the
// machine has a new address), so unchanged flags do not undo a manual update. Also requests a learner's promotion.
import { AppError } from "@keelson/base";
import type { RaftGroupConfig } from "./contract.ts";
import type { Member, MemberChange, MemberChangeRefusal } from "./member.ts";
import type { PeerRecords } from "./peer-records.ts";
import { isReplica } from "./replica-id.ts";

export interface OwnEntryParts {
  readonly config: Pick<RaftGroupConfig, "memberId" | "self" | "autoPromote">;
  readonly peerRecords: Pick<PeerRecords, "publishedUrls" | "savePublishedUrls">;
  /** The disk failed. */
  readonly onFatal: (error: unknown) => void;
}

const urlTaken: MemberChangeRefusal = "peer-url-taken";

export class OwnEntry {
  readonly #parts: OwnEntryParts;
  #urlsSettled: boolean;
  /** Another entry still has one of the URLs. */
  #urlsTaken = false;

  constructor(parts: OwnEntryParts) {
    this.#parts = parts;
    this.#urlsSettled = parts.config.self.tellsPeerUrls !== true;
  }

  /** The next change to propose; undefined when the entry is up to date. */
  next(known: Member): MemberChange | undefined {
    const { self, memberId: id, autoPromote } = this.#parts.config;
    const { name, clientUrls } = self;
    const peerUrls = this.#newPeerUrls(known);
    if (peerUrls !== undefined) return { kind: "update", id, name, clientUrls, peerUrls };
    if (known.name !== name || !sameList(known.clientUrls, clientUrls)) return { kind: "update", id, name, clientUrls };
    return known.isLearner && !isReplica(known) && autoPromote === true ? { kind: "promote", id } : undefined;
  }

  /** Records the result of the proposed change. `error` is undefined when it was applied. */
  proposed(error: unknown): void {
    this.#urlsTaken = error instanceof AppError && error.details?.["refusal"] === urlTaken;
  }

  #newPeerUrls(known: Member): readonly string[] | undefined {
    if (this.#urlsSettled) return undefined;
    const { config, peerRecords, onFatal } = this.#parts;
    const { peerUrls, firstPeerUrls } = config.self;
    const told = peerRecords.publishedUrls ?? firstPeerUrls ?? [];
    const agrees = sameSet(known.peerUrls, peerUrls);
    this.#urlsSettled = agrees || sameSet(told, peerUrls);
    if (agrees && !sameSet(told, peerUrls)) peerRecords.savePublishedUrls(peerUrls).catch(onFatal);
    if (this.#urlsSettled) return undefined;
    // Two machines that swapped addresses would deadlock, each waiting for the other's URL. Registering the new URL
    // with a trailing slash releases the old one. The exact URL is then retried until it is free.
    const aside = peerUrls.map((url) => `${url}/`);
    return this.#urlsTaken && !sameSet(known.peerUrls, aside) ? aside : peerUrls;
  }
}

function sameList(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((item, i) => item === b[i]);
}

function sameSet(a: readonly string[], b: readonly string[]): boolean {
  return sameList([...a].sort(), [...b].sort());
}
