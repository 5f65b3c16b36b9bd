// The `keelson` command: finds the sub-command, runs it, and turns its outcome into an exit code.
import { existsSync } from "node:fs";
import { productVersion, stderrIsJournal } from "@keelson/adapters/node";
import { namingSources } from "@keelson/adapters/telemetry";
import { AppError, messageOf } from "@keelson/base";
import { usualDataDir } from "@keelson/supervisor";
import { isHelpFlag, rejectEmptyTarget, splitLeadingFlags, withOutputFormat } from "./arguments.ts";
import type { Command, CommandContext } from "./command.ts";
import { defaultTargetLine, readDefaults } from "./default-target.ts";
import { guardOutput } from "./exit.ts";
import { findCommand, longestMatch, requirePlatform } from "./find-command.ts";
import { printable } from "./history/output.ts";

const journal = stderrIsJournal(process.env);

const context: CommandContext = {
  env: process.env,
  out: (text) => void process.stdout.write(text),
  err: (text) => void process.stderr.write(text),
  interactive: process.stderr.isTTY === true,
  outputIsTerminal: process.stdout.isTTY === true,
  journal,
  problem: (text) => void process.stderr.write(`${journal ? "<3>" : ""}keelson: ${text}\n`),
};

const { broken, exit } = guardOutput(context.problem);

/** Exists on a machine that `keelson upgrade --all` has reached. */
const releaseSelection = "/var/lib/keelson/releases/selection.json";
/** True for a release that `keelson upgrade --all` has brought. */
const isUnpackedRelease = /\/releases\/[\da-f]{64}\//.test(import.meta.url);

async function main(words: readonly string[]): Promise<number> {
  const { leading, rest: argv } = splitLeadingFlags(words);
  if (existsSync(releaseSelection)) (await import("@keelson/machine/hand-over")).handOverCommand(words, argv);
  if (/^--?version$|^version$/.test(argv[0] ?? "")) {
    const stray = words.find((word) => word !== argv[0] && !isHelpFlag(word));
    if (stray !== undefined) throw new AppError("cli.usage", `version takes no arguments: ${printable(stray)}`);
    if (isUnpackedRelease) await (await import("@keelson/machine")).checkUnpackedRelease();
    context.out(`keelson ${productVersion}\n`);
    return 0;
  }
  if (argv.length > 1 && isHelpFlag(argv.at(-1) ?? "")) {
    const { helpTexts } = await import("./help-texts.ts");
    const named = longestMatch(helpTexts, argv);
    if (named === undefined) return explain(argv);
    // With further arguments, only the command knows whether they are for another program.
    if (!named.passesHelpOn && named.name === words.slice(0, -1).join(" ")) {
      context.out(`${named.help}\n`);
      return 0;
    }
  }
  const command = await findCommand(argv);
  if (command === undefined) return explain(argv.length === 0 ? words : argv);
  const rest = [...leading, ...argv.slice(command.name.split(" ").length)];
  const isTool = command.isTool?.(rest) === true;
  const own = rest.includes("--") ? rest.slice(0, rest.indexOf("--")) : rest;
  if (!isTool && own.some(isHelpFlag)) {
    context.out(`${command.help}\n`);
    return 0;
  }
  requirePlatform(command);
  if (isTool) {
    nameTarget(command, rest);
    return command.run(rest, context);
  }
  const formatted = withOutputFormat(command.flags, rest);
  rejectEmptyTarget(command.flags, formatted.argv);
  nameTarget(command, formatted.argv);
  const out = formatted.isYaml ? (await import("./yaml-output.ts")).asYaml(context.out) : context.out;
  const run = command.run(formatted.argv, { ...context, out });
  // A command that can follow only reads, and would never end by itself.
  return Object.hasOwn(command.flags, "follow") ? Promise.race([run, broken.then(() => 0)]) : run;
}

function nameTarget(command: Command, argv: readonly string[]): void {
  const line = defaultTargetLine(command, argv, readDefaults());
  if (line !== undefined && !journal) context.err(`${printable(line)}\n`);
}

/** Handles no arguments, `help`, a command group (`store`, `store snapshot`) and unknown commands. */
async function explain(argv: readonly string[]): Promise<number> {
  const { allCommands, commandsUnder, listOf, overview, suggestionsFor } = await import("./help.ts");
  const given = argv[0] === "help" ? argv.slice(1) : argv;
  const words = given.filter((word) => !/^--?(help|h|all|a)$/.test(word));
  if (words.length === 0 && !given.some((word) => /^--?(all|a)$/.test(word))) {
    context.out(overview);
    return 0;
  }
  const { helpTexts: commands } = await import("./help-texts.ts");
  if (words.length === 0) {
    const dataDir = `A local cluster keeps its files in a data directory (${usualDataDir}, or --data-dir DIR).`;
    context.out(`${allCommands(commands)}\nRun keelson COMMAND --help for details. ${dataDir}\n`);
    return 0;
  }
  const name = words.join(" ");
  const group = commandsUnder(name, commands);
  if (group.length === 0) {
    const meant = suggestionsFor(words, commands);
    const choices = [meant.slice(0, -1).join(", "), meant.at(-1)].filter(Boolean).join(" or ");
    const hint = choices === "" ? "" : `Did you mean ${choices}? `;
    context.problem(`no such command: ${printable(name)}. ${hint}Try: keelson --help`);
    return 1;
  }
  const named = group.find((command) => command.name === name);
  const below = group.filter((command) => command !== named);
  const list = `keelson ${name}:\n\n${listOf(below)}\n\nAdd --help to a command for details.\n`;
  context.out([...(named === undefined ? [] : [`${named.help}\n`]), ...(below.length === 0 ? [] : [list])].join("\n"));
  return 0;
}

main(process.argv.slice(2)).then(exit, (error: unknown) => {
  // The CLI's own messages include the next step. Other errors get their code, which docs/reference/errors.md explains.
  const code = error instanceof AppError && !/^cli\.|^api\.rejected$/.test(error.code) ? ` (${error.code})` : "";
  const message = messageOf(error);
  // These quote the cluster, whose text must not control the terminal.
  const isQuoted =
    error instanceof AppError && /^(?:cli\.(?:history|undo|export)|api\.rejected|plan\..*)$/.test(error.code);
  context.problem(`${isQuoted ? printable(message) : message}${code}`);
  if (!(error instanceof AppError) && error instanceof Error) context.err(`${namingSources(error.stack)}\n`);
  return exit(1);
});
