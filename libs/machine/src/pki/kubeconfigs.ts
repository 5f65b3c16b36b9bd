// The kubeconfig of each user that acts from a control-plane machine, with a certificate of its own inside. All but the
// administrator's lead to whichever API server answers, through this machine's own front.
import { existsSync, readFileSync } from "node:fs";
import { type ClientConfig, parseKubeconfig } from "@keelson/control";
import { componentUsers, type Held, nodeUser, renderKubeconfig, renewDue } from "@keelson/pki";
import { writeWhole } from "@keelson/adapters/whole-file";
import type { MachineFiles } from "../files.ts";
import { machinePorts, ownAddress } from "../ports.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";
import { authorityFiles } from "./authorities.ts";

type User = { readonly commonName: string; readonly organizations?: readonly string[] };

/** By the name of their file: `scheduler.conf`. */
function usersOf({ name }: MachineSettings): Readonly<Record<string, User>> {
  const { proxy, ...others } = componentUsers;
  return { ...others, "kube-proxy": proxy, kubelet: nodeUser(name) };
}

/** The way to the API for what runs on this machine. */
export function frontUrl({ address }: Pick<MachineSettings, "address">): string {
  return `https://${ownAddress(address)}:${machinePorts.front}`;
}

/** By the names of kubeadm: `admin.conf`. */
export function certificatesInKubeconfigs(files: MachineFiles, settings: MachineSettings): readonly Held[] {
  const authority = authorityFiles(files, "cluster");
  const servers = [frontUrl(settings)];
  const ca = (): string => readFileSync(authority.certificateFile, "utf8");
  return Object.entries(usersOf(settings)).map(([name, user]) => {
    const path = files.kubeconfig(name);
    return {
      name: `${name}.conf`,
      subject: { ...user, usage: ["client"] },
      authority,
      read: () => readKubeconfig(path)?.certificate,
      write: (pair) => writeWhole(path, renderKubeconfig({ user: user.commonName, servers, ca: ca(), ...pair })),
      isWhole: () => {
        const known = readKubeconfig(path);
        return known?.servers[0] === servers[0] && known?.ca === ca();
      },
    };
  });
}

/** Makes what is missing or due. Returns the names of what is new. */
export async function ensureKubeconfigs(
  files: MachineFiles,
  settings: MachineSettings,
  nowMs = Date.now(),
): Promise<readonly string[]> {
  const made = await renewDue({ authorities: [], held: certificatesInKubeconfigs(files, settings) }, nowMs);
  return made.map((name) => name.replace(/\.conf$/, ""));
}

export function readKubeconfig(path: string): ClientConfig | undefined {
  if (!existsSync(path)) return undefined;
  return parseKubeconfig(readFileSync(path, "utf8"), (name) => readFileSync(name, "utf8"));
}
