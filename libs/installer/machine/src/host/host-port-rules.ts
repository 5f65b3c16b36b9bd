// Removes the rules that the CNI plug-in portmap made for the host ports of this machine's pods. The runtime would do
// so pod by pod, but a reset must also work without it. Rules of other containers on the host stay.
import { AppError } from "@keelson/base";
import { hostPrograms, outputOf } from "./host-programs.ts";

const entryChain = "CNI-HOSTPORT-DNAT";
const sharedChains = [entryChain, "CNI-HOSTPORT-SETMARK", "CNI-HOSTPORT-MASQ", "CNI-HOSTPORT-SNAT"];

/** The iptables commands for `listing`, the output of `iptables -t nat -S`. Pure. */
export function planHostPortRemoval(listing: string, sandboxIds: readonly string[]): readonly string[] {
  const lines = listing.split("\n");
  const targetOf = (rule: string): string => / -j (\S+)$/.exec(rule)?.[1] ?? "";
  const entries = lines.filter((line) => line.startsWith(`-A ${entryChain} `));
  const isOwn = (rule: string): boolean =>
    rule.includes(String.raw`name: \"keelson\"`) || sandboxIds.some((id) => rule.includes(id));
  const own = entries.filter(isOwn);
  const declared = lines.filter((line) => line.startsWith("-N ")).map((line) => line.slice(3));
  const chains =
    own.length < entries.length
      ? [...new Set(own.map(targetOf))]
      : declared.filter((chain) => sharedChains.includes(chain) || /^CNI-[DS]N-/.test(chain));
  const jumps = lines.filter(
    (line) => line.startsWith("-A ") && chains.includes(targetOf(line)) && !chains.includes(line.split(" ")[1] ?? ""),
  );
  return [
    ...jumps.map((rule) => `-D${rule.slice(2)}`),
    ...chains.map((chain) => `-F ${chain}`),
    ...chains.map((chain) => `-X ${chain}`),
  ];
}

/** Throws AppError `program.*`. */
export async function removeHostPortRules(sandboxIds: readonly string[]): Promise<void> {
  for (const family of ["ip", "ip6"]) {
    // The plug-in uses the backend that has the plain name.
    const changes = planHostPortRemoval((await outputOf(`${family}tables`, "-w", "-t", "nat", "-S")) ?? "", sandboxIds);
    if (changes.length > 0) {
      const input = ["*nat", ...changes, "COMMIT", ""].join("\n");
      const { code, stderr } = await hostPrograms.run(`${family}tables-restore`, ["-w", "--noflush"], { input });
      if (code !== 0) throw new AppError("program.refused", `${family}tables-restore: ${stderr.trim()}`);
    }
    // iptables creates this table for its first rule, and never deletes it.
    const isBuiltIn = (line: string): boolean => /^\tchain (PREROUTING|INPUT|OUTPUT|POSTROUTING) /.test(line);
    await deleteTableIf(`${family} nat`, (lines) => lines.every(isBuiltIn));
    // Where there is no iptables, the plug-in has a table of its own, and a pod's rules carry its sandbox's ID.
    const isForeign = (rule: string): boolean => / comment "/.test(rule) && !sandboxIds.some((id) => rule.includes(id));
    await deleteTableIf(`${family} cni_hostport`, (rules) => !rules.some(isForeign));
  }
}

/** `isUnused` gets the lines that name its chains, and their rules. */
async function deleteTableIf(table: string, isUnused: (lines: readonly string[]) => boolean): Promise<void> {
  const listing = await outputOf("nft", "list", "table", ...table.split(" "));
  if (listing === undefined) return;
  const lines = listing.split("\n").filter((line) => /^\t(\w|\t(?!type .* policy accept;))/.test(line));
  if (isUnused(lines)) await outputOf("nft", "delete", "table", ...table.split(" "));
}
