// Executes the blocks of a page of the manual that are labelled `sh on MACHINE…`, on the machines of a lab.
import { expect } from "vitest";
import { shellBlocks } from "../docs/commands.ts";
import { type Lab, outputOf } from "./lab.ts";

/**
 * Returns a function that executes the page's next block that contains `expected`, on each of its machines in turn, and resolves
 * with its output. After the last block it goes on with the first. A `keelson join` is the last one that a command has printed.
 */
export function followPage(lab: Lab, page: string): (expected: string) => Promise<string> {
  const blocks = shellBlocks().filter(({ place, machines }) => place.startsWith(page) && machines.length > 0);
  let position = 0;
  let joinLine = "";
  return async (expected) => {
    const block = [...blocks.slice(position), ...blocks].find(({ text }) => text.includes(expected));
    expect(block, `a block of ${page} with ${expected}`).toBeDefined();
    if (block === undefined) return "";
    position = blocks.indexOf(block) + 1;
    let all = "";
    for (const machine of block.machines)
      for (const line of block.text.trim().split("\n")) {
        const [, ...words] = line.replace(/^keelson join .*…/, joinLine).split(" ");
        const output = outputOf(await lab.keelson(machine, ...words), words);
        process.stdout.write(`${new Date().toISOString()} ${machine}$ ${line}\n${output}`);
        joinLine = /keelson join .*--certificate-key.*/.exec(output)?.[0] ?? joinLine;
        all += output;
      }
    return all;
  };
}
