// Restores the host ports of running pods. The `portmap` plug-in writes their rules once, when a pod starts, so a flush of
// the packet filter (`systemctl restart nftables`) would end them for good. The plug-in is called again with what the
// runtime has cached, so the rules are the same as before and the runtime removes them with the pod.
import { AppError } from "@keelson/base";
import type { Disk, Logger, Programs } from "@keelson/ports";
import { cniNetworkName, cniVersion, portmapPlugin } from "./cni-config.ts";
import { type PortmapCall, type Sandbox, Sandboxes } from "./machine/sandboxes.ts";

/** Where distributions other than Debian, and the upstream release, install the plug-ins. */
const otherBinDirs = ["/usr/libexec/cni", "/opt/cni/bin"];
const dnatChain = "CNI-HOSTPORT-DNAT";

export type HostPortsWorld = { readonly disk: Disk; readonly programs: Programs; readonly logger: Logger };

export class HostPorts {
  readonly #world: HostPortsWorld;
  readonly #binDirs: readonly string[];
  readonly #sandboxes: Sandboxes;
  /** By container id. The runtime may have been removing a sandbox while its rules were restored. */
  readonly #restored = new Map<string, PortmapCall>();

  constructor(
    world: HostPortsWorld,
    { cniBinDir, cniDataDir }: { readonly cniBinDir: string; readonly cniDataDir: string },
  ) {
    this.#world = world;
    this.#binDirs = [cniBinDir, ...otherBinDirs];
    this.#sandboxes = new Sandboxes(world.disk, cniDataDir);
  }

  /** Throws the first AppError, after it has tried every pod. */
  async sync(): Promise<void> {
    await this.#sandboxes.refresh();
    const sandboxes = this.#sandboxes.list();
    const failures: unknown[] = [];
    for (const [id, call] of this.#restored) {
      if (sandboxes.some(({ portmap }) => portmap?.containerId === id)) continue;
      await this.#portmap("DEL", call).then(
        () => this.#restored.delete(id),
        (error: unknown) => failures.push(error),
      );
    }
    for (const [call, { namespace, name }] of await this.#withoutRules(sandboxes))
      await this.#restore(call, `${namespace}/${name}`).catch((error: unknown) => failures.push(error));
    if (failures.length > 0) throw failures[0];
  }

  async #withoutRules(sandboxes: readonly Sandbox[]): Promise<ReadonlyMap<PortmapCall, Sandbox>> {
    const missing = new Map<PortmapCall, Sandbox>();
    const listings = new Map<string, string>();
    for (const sandbox of sandboxes) {
      if (sandbox.portmap === undefined) continue;
      const iptables = sandbox.address.includes(":") ? "ip6tables" : "iptables";
      const rules = listings.get(iptables) ?? (await this.#listRules(iptables));
      listings.set(iptables, rules);
      if (!rules.includes(sandbox.portmap.containerId)) missing.set(sandbox.portmap, sandbox);
    }
    return missing;
  }

  /** Each rule names its container in a comment. Newer plug-ins use nftables on a host without iptables. */
  async #listRules(iptables: string): Promise<string> {
    const chain = (name: string): Promise<string> => this.#outputOf(iptables, ["-w", "-t", "nat", "-S", name]);
    if ((await chain("PREROUTING")).includes(dnatChain)) return chain(dnatChain);
    const table = (family: string): Promise<string> => this.#outputOf("nft", ["list", "table", family, "cni_hostport"]);
    return (await table("ip")) + (await table("ip6"));
  }

  async #outputOf(command: string, args: readonly string[]): Promise<string> {
    try {
      return (await this.#world.programs.run(command, args)).stdout;
    } catch (error) {
      if (error instanceof AppError && error.code === "program.missing") return "";
      throw error;
    }
  }

  async #restore(call: PortmapCall, pod: string): Promise<void> {
    const { programs, logger } = this.#world;
    // The cache outlives a reboot, and the rules of a dead sandbox would take the port from its successor.
    if ((await programs.run("ip", ["link", "show", "dev", call.hostInterface])).code !== 0) return;
    this.#restored.set(call.containerId, call);
    await this.#portmap("ADD", call);
    logger.log("info", "restored the host ports of a pod", { pod });
  }

  async #portmap(command: "ADD" | "DEL", call: PortmapCall): Promise<void> {
    const { containerId, ifName, netns, portMappings, prevResult } = call;
    const binDir = await this.#binDir();
    const env = {
      CNI_COMMAND: command,
      CNI_CONTAINERID: containerId,
      CNI_IFNAME: ifName,
      CNI_NETNS: netns,
      CNI_PATH: binDir,
    };
    const config = { cniVersion, name: cniNetworkName, ...portmapPlugin, runtimeConfig: { portMappings }, prevResult };
    const { code, stdout, stderr } = await this.#world.programs.run(`${binDir}/portmap`, [], {
      env,
      input: JSON.stringify(config),
    });
    // A CNI plug-in reports its error on standard output.
    if (code !== 0)
      throw new AppError("program.refused", `portmap: ${`${stdout} ${stderr}`.replace(/\s+/g, " ").trim()}`);
  }

  async #binDir(): Promise<string> {
    for (const directory of this.#binDirs) if (await this.#world.disk.exists(`${directory}/portmap`)) return directory;
    throw new AppError("program.missing", `the CNI plug-in portmap is in none of ${this.#binDirs.join(", ")}`);
  }
}
