// A member's identity as stored in its data directory. The first start or a restore writes it.
import { decodeBase64, encodeBase64 } from "@keelson/base";
import type { Disk } from "@keelson/ports";
import { writeAtomically } from "@keelson/process";
import { checkedJson, confOfMembers, decodeLogMark, encodeLogMark, hexId, type Member } from "@keelson/replication";
import { clusterId, memberId } from "./member-ids.ts";

export type StoreIdentity = {
  readonly clusterId: bigint;
  readonly memberId: bigint;
  /** The name at the first start. URLs may change, but the name does not. Absent in older directories. */
  readonly name?: string | undefined;
  readonly initialMembers: readonly Member[];
  /** The log index that `initialMembers` reflects; 0 in a new cluster. */
  readonly initialConfIndex: number;
  /** The member was started with `--force-new-cluster`, so flags that describe a different cluster are accepted. */
  readonly isForced?: boolean | undefined;
};

export const identityFile = "identity.json";
/** The format version of the whole data directory. A release raises it when older releases could not read the data. */
export const identityVersion = 1;

/** The identity of a member of a new cluster: every member computes the same ids from the same flags. */
export function firstIdentity(options: {
  readonly name?: string;
  readonly initialCluster: readonly { readonly peerUrls: readonly string[] }[];
  readonly advertisePeerUrls: readonly string[];
  readonly token: string;
}): StoreIdentity {
  const { token } = options;
  const initialMembers = options.initialCluster.map(({ peerUrls }) => ({
    id: memberId(peerUrls, token),
    name: "",
    peerUrls,
    clientUrls: [],
    isLearner: false,
  }));
  const ids = initialMembers.map(({ id }) => id);
  return {
    clusterId: clusterId(ids, token),
    memberId: memberId(options.advertisePeerUrls, token),
    name: options.name,
    initialMembers,
    initialConfIndex: 0,
  };
}

/** Atomic, and durable when it resolves. */
export async function writeIdentity(disk: Disk, path: string, identity: StoreIdentity): Promise<void> {
  const { clusterId, memberId, name } = identity;
  const fields = { version: identityVersion, clusterId: hexId(clusterId), memberId: hexId(memberId), name };
  const forced = identity.isForced === true ? { forced: true } : {};
  await writeAtomically(disk, { path, text: checkedJson({ ...fields, ...joinedField(identity), ...forced }) });
}

/** The membership at the time of the join, which the flags cannot reproduce. Needed until the member has a WAL. */
function joinedField({ initialMembers: members, initialConfIndex: confIndex }: StoreIdentity): { joined?: string } {
  if (confIndex === 0) return {};
  return { joined: encodeBase64(encodeLogMark({ conf: confOfMembers(members), members, confIndex })) };
}

/** Decodes the `joined` field; undefined when it is invalid. */
export function membersAtJoin(joined: unknown): Pick<StoreIdentity, "initialMembers" | "initialConfIndex"> | undefined {
  const bytes = typeof joined === "string" ? decodeBase64(joined) : undefined;
  if (bytes?.ok !== true) return undefined;
  const { members, confIndex } = decodeLogMark(bytes.bytes);
  return { initialMembers: members, initialConfIndex: confIndex };
}
