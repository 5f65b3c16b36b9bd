// The other machines that this one has last known, kept in /etc/keelson. A machine whose data directory was erased finds its
// cluster through them, also after all machines that it knew when it joined have been replaced.
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { writeWhole } from "@keelson/adapters/whole-file";
import type { MachineFiles } from "../files.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";

export type KnownPeers = {
  /** The peer URL of each store member, by its name. It is empty on a worker. */
  readonly members: Readonly<Record<string, string>>;
  /** `host:port` of each. */
  readonly apiServers: readonly string[];
};

type StoredPeers = KnownPeers & { readonly storeToken: string };

function peersFile({ settings }: MachineFiles): string {
  return join(dirname(settings), "peers.json");
}

/** Undefined if there is no readable record, or if it is from before a restore. */
export function loadKnownPeers(files: MachineFiles, { cluster }: MachineSettings): KnownPeers | undefined {
  try {
    const { storeToken, members, apiServers } = JSON.parse(readFileSync(peersFile(files), "utf8")) as StoredPeers;
    return storeToken === cluster.storeToken ? { members: { ...members }, apiServers: [...apiServers] } : undefined;
  } catch {
    return undefined; // the settings and peer discovery remain, and the agent writes the record again
  }
}

export function saveKnownPeers(files: MachineFiles, { cluster }: MachineSettings, peers: KnownPeers): void {
  const stored: StoredPeers = { storeToken: cluster.storeToken, ...peers };
  writeWhole(peersFile(files), `${JSON.stringify(stored, null, 2)}\n`);
}
