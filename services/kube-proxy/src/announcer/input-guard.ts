// Closes the node's own sockets on the load balancer addresses that it holds. Otherwise whatever listens on every
// address, such as sshd, would be reachable on an address that is meant for one Service. A Service's traffic is not
// affected: its destination has been translated before it reaches the input hook. Replies pass, since a
// connection of the node itself to such an address also has it as its source.
import { ipFamily } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { Programs } from "@keelson/ports";
import { ownTransaction } from "@keelson/process";

export const guardTable = "inet keelson-load-balancers";

/** Guards exactly these valid addresses; with none, the table is removed. Throws AppError `machine.command` or `program.*`. */
export async function guardInput(programs: Programs, addresses: readonly string[]): Promise<void> {
  const rules = ([4, 6] as const).flatMap((family) => {
    const own = addresses.filter((address) => ipFamily(address) === family);
    const match = `${family === 4 ? "ip" : "ip6"} daddr { ${own.join(", ")} }`;
    // The kernel limits the rate of ICMP errors, but not of resets.
    const verdicts = ["tcp reject with tcp reset", "{ udp, sctp } reject"];
    return own.length === 0 ? [] : verdicts.map((verdict) => `    ${match} meta l4proto ${verdict}\n`);
  });
  const chain = `  chain input {\n    type filter hook input priority -5;\n    ct direction reply accept\n${rules.join("")}  }\n`;
  const input = `table ${guardTable}\ndelete table ${guardTable}\n${rules.length === 0 ? "" : `table ${guardTable} {\n${chain}}\n`}`;
  const { code, stderr } = await programs.run("nft", ["-f", "-"], { input: ownTransaction(input) });
  if (code !== 0) throw new AppError("machine.command", `nft: ${stderr.trim()}`);
}
