// Notices that a running machine has lost its address, as after a new DHCP lease, and chooses another by the rules that
// apply at boot (own-address.ts).
import { networkInterfaces } from "node:os";
import type { MachineFiles } from "../files.ts";
import { readHostNetwork } from "../host/host-address.ts";
import { chooseIpv6Address, readIpv6Addresses } from "../host/ipv6-address.ts";
import { isLoopback } from "../listeners.ts";
import type { Problem } from "../problem.ts";
import { repeat } from "../repeat.ts";
import { loadSettings, type MachineSettings, saveSettings } from "../settings/machine-settings.ts";
import type { RunningTask } from "../task.ts";
import { chooseAddress, sameNetworkWaitMs } from "./own-address.ts";

const checkEveryMs = 2_000;

export type FollowOptions = {
  readonly files: MachineFiles;
  readonly settings: MachineSettings;
  /** Called once, when the new address is in the settings file. The agent must then start again. */
  readonly onOutdated: (news: string) => void;
};

export function followOwnAddress({ files, settings, onOutdated }: FollowOptions): RunningTask {
  let missing: readonly string[] = [];
  let seenAtMs = performance.now();
  const hasMoved = (): boolean => {
    missing = missingAddresses(settings);
    if (missing.length === 0) seenAtMs = performance.now();
    const waitedMs = performance.now() - seenAtMs;
    if (waitedMs < sameNetworkWaitMs) return false;
    const stored = loadSettings(files.settings);
    // A command that is under way owns the file.
    const next = stored.operation === undefined ? chooseAddresses(stored, waitedMs) : undefined;
    if (next === undefined || ownAddresses(next).join() === ownAddresses(settings).join()) return false;
    saveSettings(files.settings, next);
    onOutdated(
      `the address ${missing.join(", ")} is gone; this machine now advertises ${ownAddresses(next).join(", ")}`,
    );
    return true;
  };
  const task = repeat("follow the machine's address", () =>
    Promise.resolve({ againMs: hasMoved() ? undefined : checkEveryMs }),
  );
  return { ...task, problems: () => missing.map((address) => missingAddressProblem(address, files)) };
}

function ownAddresses({ address, ipv6Address }: MachineSettings): readonly string[] {
  return ipv6Address === undefined ? [address] : [address, ipv6Address];
}

/** This starts no program. It also misses the address of a link without carrier, which `chooseAddress` then keeps. */
function missingAddresses(settings: MachineSettings): readonly string[] {
  const present = Object.values(networkInterfaces()).flatMap((own = []) => own.map(({ address }) => address));
  return ownAddresses(settings).filter((address) => !isLoopback(address) && !present.includes(address));
}

function chooseAddresses(stored: MachineSettings, waitedMs: number): MachineSettings | undefined {
  const chosen = chooseAddress(stored, readHostNetwork(), waitedMs);
  if (chosen?.ipv6Address === undefined) return chosen;
  const ipv6Address = chooseIpv6Address(chosen, { present: readIpv6Addresses(), link: chosen.addressInterface });
  return ipv6Address === undefined ? undefined : { ...chosen, ipv6Address };
}

function missingAddressProblem(address: string, files: MachineFiles): Problem {
  return {
    check: "Address",
    message: `no connected interface has this machine's address ${address}, so other machines cannot reach it`,
    remedy: `Check the link. A detected address is replaced by itself; correct a named one in ${files.settings}.`,
  };
}
