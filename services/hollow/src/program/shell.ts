// A simulated shell: runs scripts, and reads commands from standard input. commands.ts has the commands themselves.
import { concatBytes, emptyBytes, text } from "@keelson/base";
import { scriptLengthMax } from "../limits.ts";
import { assign, runProgram } from "./commands.ts";
import { readFile, writeFile } from "./files.ts";
import { type Effects, output, type Program, type ProgramWorld, skip, unknownProgram } from "./program.ts";
import { parseScript, type ShellNode, type Word } from "./shell-syntax.ts";
import { noRoom } from "./tar-command.ts";

/** `exit` ends the script or, with `loop`, only the loop or its current iteration. */
type Outcome = { readonly code: number; readonly exit: boolean; readonly loop?: "break" | "continue" };

/** Where `>` or `>>` sends a command's output. */
type Redirect = { readonly path: string; readonly appends: boolean };

/** Runs a command line, as in a container's `command` and `args`: a shell, or one command. */
export function* runCommandLine(words: readonly string[], world: ProgramWorld): Program {
  const [program = "", ...args] = words;
  if (!isShell(program)) {
    const literal = words.map((word) => ({ text: word, literal: true, quoted: true }));
    return (yield* runCommand(literal, world)).code;
  }
  if (readsCommands(words)) return yield* runInteractively(world);
  const option = args.findIndex((argument) => /^-[a-z]*c[a-z]*$/.test(argument));
  const script = option < 0 ? undefined : args.slice(option + 1).find((argument) => argument !== "--");
  const node = script === undefined || script.length > scriptLengthMax ? undefined : parseScript(script);
  return node === undefined ? yield* unknownProgram("the script", world) : (yield* run(node, world)).code;
}

/** Whether the command line starts a shell that reads its commands from standard input. */
export function readsCommands([program = "", ...args]: readonly string[]): boolean {
  return isShell(program) && args.every((argument) => argument.startsWith("-"));
}

function isShell(program: string): boolean {
  return /(^|\/)(sh|bash|ash)$/.test(program);
}

/** Runs each complete command of standard input. Empty input, which stands for Ctrl-C, discards an incomplete one. */
function* runInteractively(outer: ProgramWorld): Program {
  const world: ProgramWorld = { ...outer, unsimulated: "fail" };
  let pending: Uint8Array = emptyBytes;
  for (;;) {
    if (world.hasTerminal === true) yield output(pending.length === 0 ? "/ # " : "> ", "stderr");
    const bytes = yield { kind: "input" };
    pending = bytes?.length === 0 ? emptyBytes : concatBytes([pending, bytes ?? emptyBytes]);
    const length = bytes === undefined ? pending.length : pending.lastIndexOf(0x0a) + 1;
    const isTooLong = pending.length > scriptLengthMax;
    const node = isTooLong ? undefined : parseScript(text(pending.subarray(0, length)));
    if (node === undefined && (isTooLong || bytes === undefined)) return yield* skip("the script", world);
    if (node === undefined) continue;
    pending = pending.subarray(length);
    const outcome = yield* run(node, world);
    if (outcome.exit && outcome.loop === undefined) return outcome.code;
    if (bytes === undefined) return world.lastCode;
  }
}

function* run(node: ShellNode, world: ProgramWorld): Effects<Outcome> {
  switch (node.kind) {
    case "sequence": {
      let last: Outcome = { code: 0, exit: false };
      for (const item of node.items) {
        last = yield* run(item, world);
        if (last.exit) return last;
      }
      return last;
    }
    case "and":
    case "or": {
      const left = yield* run(node.left, world);
      if (left.exit || (left.code === 0) !== (node.kind === "and")) return left;
      return yield* run(node.right, world);
    }
    case "if": {
      const condition = yield* run(node.condition, world);
      if (condition.exit) return condition;
      if (condition.code === 0) return yield* run(node.then, world);
      return node.otherwise === undefined ? { code: 0, exit: false } : yield* run(node.otherwise, world);
    }
    case "loop":
      return yield* runLoop(node, world);
    case "for":
      for (const word of node.words.flatMap((item) => expand(item, world).split(/\s+/)).filter((item) => item !== "")) {
        world.variables.set(node.variable, word);
        const outcome = yield* run(node.body, world);
        if (outcome.loop === "break") break;
        if (outcome.exit && outcome.loop === undefined) return outcome;
        yield { kind: "sleep", ms: 0 }; // counts as a step, which bounds deeply nested loops
      }
      return { code: 0, exit: false };
    case "command": {
      const syntax = world.unsimulated === "fail" ? unknownSyntax(node) : undefined;
      const outcome = syntax === undefined ? yield* runCommand(node.words, world) : done(yield* skip(syntax, world));
      world.lastCode = outcome.code;
      return outcome;
    }
  }
}

function* runLoop(node: ShellNode & { readonly kind: "loop" }, world: ProgramWorld): Effects<Outcome> {
  for (;;) {
    const condition = yield* run(node.condition, world);
    if (condition.exit) return condition;
    if ((condition.code === 0) === node.until) return { code: 0, exit: false };
    const outcome = yield* run(node.body, world);
    if (outcome.loop === "break") return { code: 0, exit: false };
    if (outcome.exit && outcome.loop === undefined) return outcome;
    // A loop without a sleep in it still has to let time pass.
    yield { kind: "sleep", ms: 1 };
  }
}

const done = (code: number): Outcome => ({ code, exit: false });

/** Names the part of a command that a script gets an approximation of, and that a user is told about instead. */
function unknownSyntax({ words, hasPipe }: ShellNode & { readonly kind: "command" }): string | undefined {
  if (hasPipe) return "a pipeline or background job";
  const isUnknown = (word: Word): boolean =>
    (!word.literal && /\$\((?!hostname\))|`/.test(word.text)) || (!word.quoted && /^[<({]|\*/.test(word.text));
  const word = words.find(isUnknown);
  return word === undefined ? undefined : `a command with ${JSON.stringify(word.text)}`;
}

function* runCommand(words: readonly Word[], world: ProgramWorld): Effects<Outcome> {
  const { values, redirect } = splitRedirect(words, world);
  const command = runNamed(assign(values[0] ?? "", world) ? values.slice(1) : values, world);
  return yield* redirect === undefined ? command : redirected(command, redirect, world);
}

function* redirected(command: Effects<Outcome>, { path, appends }: Redirect, world: ProgramWorld): Effects<Outcome> {
  const append = (bytes: Uint8Array): boolean =>
    writeFile(world.files, path, concatBytes([readFile(world.files, path) ?? emptyBytes, bytes]));
  let hasRoom = appends ? append(emptyBytes) : writeFile(world.files, path, emptyBytes);
  let next = command.next();
  while (next.done !== true) {
    const effect = next.value;
    const isWritten = effect.kind === "output" && effect.stream === "stdout";
    if (isWritten) hasRoom &&= append(effect.bytes);
    next = command.next(isWritten ? undefined : yield effect);
  }
  if (hasRoom || world.unsimulated !== "fail") return next.value;
  yield output(`sh: ${path}: ${noRoom}\n`, "stderr");
  return done(1);
}

function* runNamed(values: readonly string[], world: ProgramWorld): Effects<Outcome> {
  const [path = ":", ...args] = values;
  const name = path.replace(/^.*\//, "");
  switch (name) {
    case "exec":
      return yield* runNamed(args, world);
    case "exit":
    case "return":
      return { code: Number(args[0] ?? world.lastCode) & 0xff, exit: true };
    case "break":
    case "continue":
      return { code: 0, exit: true, loop: name };
    case "!": {
      const outcome = yield* runNamed(args, world);
      return outcome.exit ? outcome : done(outcome.code === 0 ? 1 : 0);
    }
    case "sleep": {
      const ms = sleepMs(args[0] ?? "0");
      if (ms === undefined) yield { kind: "forever" };
      else yield { kind: "sleep", ms };
      return done(0);
    }
    case "trap":
      world.ignoresTerm = (args[0] === "" || args[0] === ":") && args.some((signal) => /TERM|^15$/.test(signal));
      return done(0);
    case "kill":
      return args.includes("1") ? { code: args.includes("-9") ? 137 : 143, exit: true } : done(0);
    case "tail":
      if (!args.includes("-f") && !args.includes("-F")) return done(yield* skip("`tail`", world));
      yield { kind: "forever" };
      return done(0);
    case "perl": {
      const code = yield* skip("`perl`", world);
      if (code === 0) yield { kind: "sleep", ms: 1000 };
      return done(code);
    }
    default:
      return done(yield* runProgram(name, args, world));
  }
}

function splitRedirect(
  words: readonly Word[],
  world: ProgramWorld,
): { readonly values: readonly string[]; readonly redirect: Redirect | undefined } {
  const expanded = words.map((word) => expand(word, world));
  const values: string[] = [];
  let redirect: Redirect | undefined;
  for (let i = 0; i < words.length; i++) {
    const value = expanded[i] ?? "";
    const [, descriptor, operator, attached] = (words[i]?.literal ? null : /^(\d?)(>>?)(&?\S*)$/.exec(value)) ?? [];
    if (operator === undefined) {
      values.push(value);
      continue;
    }
    const path = attached === "" ? expanded[++i] : attached;
    if (descriptor !== "2" && path?.startsWith("&") === false) redirect = { path, appends: operator === ">>" };
  }
  return { values, redirect };
}

function expand(word: Word, world: ProgramWorld): string {
  if (word.literal) return word.text;
  return word.text
    .replace(/\$\(hostname\)/g, world.hostname)
    .replace(/\$\([^)]*\)/g, "")
    .replaceAll("$?", String(world.lastCode))
    .replace(/\$\{?([A-Za-z_][A-Za-z0-9_]*)\}?/g, (_, name: string) => world.variables.get(name) ?? "");
}

/** Milliseconds of `5`, `0.5`, `2m`; undefined for `infinity`. */
function sleepMs(duration: string): number | undefined {
  const match = /^(\d+(?:\.\d+)?)([smhd]?)$/.exec(duration);
  if (match === null) return undefined;
  const unit = { "": 1, s: 1, m: 60, h: 3600, d: 86_400 }[match[2] as "" | "s" | "m" | "h" | "d"];
  return Number(match[1]) * unit * 1000;
}
