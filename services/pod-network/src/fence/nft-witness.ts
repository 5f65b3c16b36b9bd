// The WitnessKernel of a real node.
import {
  createWitnessTable,
  hasRecentStamp,
  type WitnessRules,
  witnessTable,
  witnessTableName,
} from "@keelson/netrules";
import type { Programs } from "@keelson/ports";
import { ownTransaction } from "@keelson/process";
import { run } from "../machine/run.ts";
import { removeTables } from "../packet-filter.ts";
import type { WitnessKernel } from "./witness.ts";

export function nftWitness(programs: Programs): WitnessKernel {
  return {
    write: (rules) => (rules === undefined ? removeTables(programs, [witnessTableName]) : writeTable(programs, rules)),
    recentlyStamped: async (nodes) => {
      const listing = await run(programs, "nft", ["list", "set", ...witnessTableName.split(" "), "stamped"]);
      return nodes.filter((node) => hasRecentStamp(listing, node));
    },
  };
}

/** Creating the table delays every consent, so an existing one is kept. */
async function writeTable(programs: Programs, rules: WitnessRules): Promise<void> {
  const commands = witnessTable(rules);
  const { code } = await programs.run("nft", ["-f", "-"], { input: ownTransaction(commands) });
  if (code !== 0) await run(programs, "nft", ["-f", "-"], ownTransaction(createWitnessTable + commands));
}
