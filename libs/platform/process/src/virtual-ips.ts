// Virtual IPs on this host's links: added with a lifetime, so that they vanish if their holder dies, and announced to
// the neighbours. Used for the API's floating IP and for the addresses of LoadBalancer Services.
import { AppError, ipFamily } from "@keelson/base";
import type { Programs } from "@keelson/ports";

export type VirtualIp = { readonly address: string; readonly link: string };

const commandTimeoutMs = 3_000;

/** The words that start an arping with the options of iputils; undefined where there is none. */
export async function findArping(programs: Programs): Promise<readonly string[] | undefined> {
  const outputOf = (command: string, flag: string): Promise<string> =>
    programs.run(command, [flag], { timeoutMs: commandTimeoutMs }).then(
      ({ code, stdout }) => (code === 0 ? stdout : ""),
      () => "", // it is not installed
    );
  if ((await outputOf("busybox", "--list")).split("\n").includes("arping")) return ["busybox", "arping"];
  return (await outputOf("arping", "-V")).includes("iputils") ? ["arping"] : undefined;
}

/** Its methods throw AppError `machine.command` or `program.*`. */
export class VirtualIps {
  readonly #programs: Programs;
  #arping: readonly string[] | undefined;

  constructor(programs: Programs) {
    this.#programs = programs;
  }

  /**
   * Adds the addresses or extends their lifetimes. With a full-length prefix they are never a source address, and
   * `preferred_lft 0` tells them from the host's own addresses.
   */
  add(ips: readonly VirtualIp[], lifetimeSeconds: number): Promise<void> {
    return this.#batch(ips, (ip) => {
      const flags = ipFamily(ip.address) === 6 ? " noprefixroute" : "";
      return `address replace ${cidrOf(ip)} dev ${ip.link} valid_lft ${lifetimeSeconds} preferred_lft 0${flags}`;
    });
  }

  /** Resolves also for those that were not there. */
  remove(ips: readonly VirtualIp[]): Promise<void> {
    return this.#batch(ips, (ip) => `address flush dev ${ip.link} to ${cidrOf(ip)}`);
  }

  /**
   * Makes the kernel send an unsolicited neighbour advertisement for each IPv6 address that is added to the link.
   * Duplicate address detection would delay that, and fail while the previous holder still has the address. It is
   * turned off for the link, because an address with the flag `nodad` is not advertised.
   */
  advertiseIpv6On(link: string): Promise<void> {
    return this.#run([
      "sysctl",
      "-q",
      "-w",
      ...["ndisc_notify=1", "accept_dad=0"].map((one) => `net/ipv6/conf/${link}/${one}`),
    ]);
  }

  /** Sends a gratuitous ARP for an IPv4 address that was added. Resolves a second later. */
  async announce({ address, link }: VirtualIp): Promise<void> {
    this.#arping ??= await findArping(this.#programs);
    if (this.#arping === undefined)
      throw new AppError(
        "machine.command",
        "arping is missing, so clients notice a move late: install busybox or iputils",
      );
    await this.#run([...this.#arping, "-U", "-c", "1", "-w", "1", "-I", link, "-s", address, address]);
  }

  async #batch(ips: readonly VirtualIp[], lineOf: (ip: VirtualIp) => string): Promise<void> {
    if (ips.length > 0) await this.#run(["ip", "-force", "-batch", "-"], `${ips.map(lineOf).join("\n")}\n`);
  }

  async #run([command = "", ...args]: readonly string[], input = ""): Promise<void> {
    const { code, stderr } = await this.#programs.run(command, args, { input, timeoutMs: commandTimeoutMs });
    if (code !== 0)
      throw new AppError("machine.command", `${command} ${args.join(" ")}: ${stderr.trim() || `exit code ${code}`}`);
  }
}

function cidrOf({ address }: VirtualIp): string {
  return `${address}/${ipFamily(address) === 6 ? 128 : 32}`;
}
