// The floating IP on this machine's link: added with a lifetime, removed, and announced by gratuitous ARP.
import { AppError } from "@keelson/base";
import { hostPrograms, outputOf } from "../host/host-programs.ts";
import type { FloatingAddress } from "./campaign.ts";

const commandTimeoutMs = 3_000;

/** The words that start an arping with the options of iputils; undefined where there is none. */
export async function findArping(): Promise<readonly string[] | undefined> {
  if ((await outputOf("busybox", "--list"))?.split("\n").includes("arping") === true) return ["busybox", "arping"];
  return (await outputOf("arping", "-V"))?.includes("iputils") === true ? ["arping"] : undefined;
}

/** Its methods throw AppError `machine.command` or `program.*`. */
export function linkAddress(floatingIp: string, link: string): FloatingAddress {
  // As a /32 it adds no route and is never a source address; `preferred_lft 0` tells it from the machine's own addresses.
  const cidr = `${floatingIp}/32`;
  let arping: readonly string[] | undefined;
  return {
    add: (seconds) =>
      run(["ip", "address", "replace", cidr, "dev", link, "valid_lft", `${seconds}`, "preferred_lft", "0"]),
    remove: () => run(["ip", "-4", "address", "flush", "dev", link, "to", cidr]),
    announce: async () => {
      arping ??= await findArping();
      if (arping === undefined)
        throw new AppError(
          "machine.command",
          "arping is missing, so clients notice a move late: install busybox or iputils",
        );
      await run([...arping, "-U", "-c", "1", "-w", "1", "-I", link, "-s", floatingIp, floatingIp]);
    },
  };
}

async function run([command = "", ...args]: readonly string[]): Promise<void> {
  const { code, stderr } = await hostPrograms.run(command, args, { timeoutMs: commandTimeoutMs });
  if (code !== 0)
    throw new AppError("machine.command", `${command} ${args.join(" ")}: ${stderr.trim() || `exit code ${code}`}`);
}
