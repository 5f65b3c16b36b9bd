// Replaces one damaged value with a peer's.
import type { StoreState } from "@keelson/etcd";
import type { ValueName } from "@keelson/ports";
import { emptyBytes } from "@keelson/base";
import type { PeerChannels, RaftStatus } from "@keelson/replication";
import { storepb } from "@keelson/wire";
import { unlessSilent } from "../recovery/survivors.ts";
import { peerAnswerMs } from "./limits.ts";

export type ValueSources = {
  readonly status: () => RaftStatus;
  readonly peers: PeerChannels;
  /** Undefined once the state is closed or broken. */
  readonly values: () => StoreState["values"] | undefined;
};

/** Asks all peers at once, and takes the first answer that has this member's checksum. False if none has. */
export async function fetchValue({ status, peers, values }: ValueSources, name: ValueName): Promise<boolean> {
  // A value that has been swept meanwhile needs no bytes.
  if (values()?.restore(name, emptyBytes) === true) return true;
  const { clusterId, memberId, members } = status();
  const channels = members.flatMap(({ id }) => (id === memberId ? [] : (peers.connect(id) ?? [])));
  const request = { clusterId, key: name.key, modRevision: name.modRevision };
  const answers = new Map(
    channels.map((channel) => {
      const answer = channel.unary(storepb.PeerRepair.ReadValue, request, { timeoutMs: peerAnswerMs });
      return [channel, answer.catch(unlessSilent).then((response) => ({ channel, response }))];
    }),
  );
  try {
    while (answers.size > 0) {
      const { channel, response } = await Promise.race(answers.values());
      answers.delete(channel);
      if (response !== undefined && values()?.restore(name, response.value) === true) return true;
    }
    return false;
  } finally {
    for (const channel of channels) channel.close();
  }
}

/** The same for all reports of one value. */
export function valueId({ key, modRevision }: ValueName): string {
  return `${modRevision} ${key.join()}`;
}
