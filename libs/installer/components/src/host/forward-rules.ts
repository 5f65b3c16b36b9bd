// Lets cluster traffic through an iptables FORWARD chain that drops by default, as Docker and ufw leave it. The accept rules live
// in a chain of their own, after the administrator's rules and before a final drop. They cannot weaken NetworkPolicy: an accept
// ends only the table it is in, and the pod network's nftables table still sees every packet.
import type { IpFamily } from "@keelson/api";
import { AppError, messageOf } from "@keelson/base";
import type { Programs } from "@keelson/ports";

/** Docker may start, and ufw may reload, at any time. */
const recheckMs = 5_000;
const commandTimeoutMs = 15_000;
/** kube-proxy marks what it will masquerade, such as a node port's traffic to an endpoint that is no pod. */
const masqueradeMark = "0x4000";
const replies = "-m conntrack --ctstate RELATED,ESTABLISHED";

export type ForwardRules = {
  readonly chain: string;
  /** Default: 4. */
  readonly family?: IpFamily;
  /** In the spelling of `iptables -S`, so that a listing compares equal. */
  readonly matches: readonly string[];
};

export const podForwardChain = "KEELSON-POD-FORWARD";

/** For a machine of a cluster: what flannel and upstream's kube-proxy accept. */
export function podForwardRules(podSubnet: string): ForwardRules {
  const mark = `-m mark --mark ${masqueradeMark}/${masqueradeMark}`;
  return {
    chain: podForwardChain,
    family: podSubnet.includes(":") ? 6 : 4,
    matches: [`-s ${podSubnet}`, `-d ${podSubnet}`, mark, replies],
  };
}

/** For the bridge of `keelson up`: what its nodes send, and the replies. */
export function bridgeForwardRules(bridge: string): ForwardRules {
  return { chain: `${bridge.toUpperCase()}-FORWARD`, matches: [`-i ${bridge}`, `-o ${bridge} ${replies}`] };
}

/** The iptables commands that `listing`, the output of `iptables -S`, lacks. None where nothing can drop a forwarded packet. */
export function planForwarding(listing: string, { chain, matches }: ForwardRules): readonly string[] {
  const lines = listing.split("\n");
  const rulesOf = (name: string): readonly string[] => lines.filter((line) => line.startsWith(`-A ${name} `));
  const jump = `-A FORWARD -j ${chain}`;
  const forward = rulesOf("FORWARD");
  const others = forward.filter((rule) => rule !== jump);
  const exists = lines.includes(`-N ${chain}`);
  if (!exists && !lines.includes("-P FORWARD DROP") && others.length === 0) return [];
  const wanted = matches.map((match) => `-A ${chain} ${match} -j ACCEPT`);
  const isFilled = rulesOf(chain).join("\n") === wanted.join("\n");
  const fill = isFilled ? [] : [`${exists ? "-F" : "-N"} ${chain}`, ...wanted];
  const [at, end] = [forward.indexOf(jump), forward.findIndex(isFinal)];
  if (at >= 0 && (end < 0 || at < end)) return fill;
  const unhook = forward.filter((rule) => rule === jump).map(() => `-D FORWARD -j ${chain}`);
  return [...fill, ...unhook, end < 0 ? jump : `-I FORWARD ${end + 1} -j ${chain}`];
}

/** A rule that drops, rejects or logs as blocked whatever reaches it. */
function isFinal(rule: string): boolean {
  return /^-A FORWARD (-m comment --comment ("[^"]*"|\S+) )?-j (DROP|REJECT|ufw-after-logging-forward|ufw-reject-forward)\b/.test(
    rule,
  );
}

export type IptablesListing = { readonly command: string; readonly listing: string };

/** The filter table of each iptables backend that is in use. The kernel applies both. Throws AppError `program.*`. */
export async function listIptables(programs: Programs, family: IpFamily = 4): Promise<readonly IptablesListing[]> {
  const ip = family === 4 ? "ip" : "ip6";
  // Listing with the legacy backend would load its kernel modules and create its tables.
  const legacyTables = await programs.run("cat", [`/proc/net/${ip}_tables_names`]);
  const commands = [`${ip}tables-nft`, ...(legacyTables.stdout.includes("filter") ? [`${ip}tables-legacy`] : [])];
  const listings = await Promise.all(commands.map((command) => list(programs, command)));
  // A distribution with one backend may have it under the plain name alone.
  const plain = listings.includes(undefined) ? await list(programs, `${ip}tables`) : undefined;
  const found = listings.flatMap((one) => one ?? []);
  return plain === undefined || found.some(({ listing }) => listing === plain.listing) ? found : [...found, plain];
}

/** Undefined where the program is missing or the kernel lacks its backend. */
async function list(programs: Programs, command: string): Promise<IptablesListing | undefined> {
  try {
    const { code, stdout } = await programs.run(command, ["-w", "-S"], { timeoutMs: commandTimeoutMs });
    return code === 0 ? { command, listing: stdout } : undefined;
  } catch (error) {
    if (error instanceof AppError && error.code === "program.missing") return undefined;
    throw error;
  }
}

/** Throws AppError `program.*`. */
export async function ensureForwarding(programs: Programs, rules: ForwardRules): Promise<void> {
  for (const { command, listing } of await listIptables(programs, rules.family))
    await apply(programs, command, planForwarding(listing, rules));
}

/** Removes the chain and the jumps to it. Throws AppError `program.*`. */
export async function removeForwarding(programs: Programs, chain: string, family: IpFamily = 4): Promise<void> {
  for (const { command, listing } of await listIptables(programs, family)) {
    const lines = listing.split("\n");
    if (!lines.includes(`-N ${chain}`)) continue;
    const jumps = lines.filter((line) => line === `-A FORWARD -j ${chain}`).map(() => `-D FORWARD -j ${chain}`);
    await apply(programs, command, [...jumps, `-F ${chain}`, `-X ${chain}`]);
  }
}

/** In one transaction, so that no packet meets a half-filled chain. */
async function apply(programs: Programs, command: string, changes: readonly string[]): Promise<void> {
  if (changes.length === 0) return;
  const input = ["*filter", ...changes, "COMMIT", ""].join("\n");
  const ran = await programs.run(`${command}-restore`, ["-w", "--noflush"], { input, timeoutMs: commandTimeoutMs });
  if (ran.code !== 0) throw new AppError("program.refused", `${command}-restore: ${ran.stderr.trim()}`);
}

export type ForwardingKeeper = {
  readonly warnings: () => readonly string[];
  /** Leaves the rules in place. */
  readonly stop: () => Promise<void>;
};

/** Reconciles the rules, of one family or of each, now and every few seconds. */
export function keepForwarding(
  programs: Programs,
  rules: ForwardRules | readonly ForwardRules[],
  intervalMs = recheckMs,
): ForwardingKeeper {
  let warnings: readonly string[] = [];
  let running: Promise<void> | undefined;
  const reconcile = (): void => {
    running ??= Promise.all([rules].flat().map((one) => ensureForwarding(programs, one)))
      .then(
        () => [],
        (error: unknown) => [`the host firewall may drop pod traffic: ${messageOf(error)}`],
      )
      .then((found) => {
        warnings = found;
        running = undefined;
      });
  };
  const timer = setInterval(reconcile, intervalMs).unref();
  reconcile();
  return {
    warnings: () => warnings,
    stop: async () => {
      clearInterval(timer);
      await running;
    },
  };
}
