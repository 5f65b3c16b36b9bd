// The ordinary commands of a simulated container: all but those that control the shell.
import { emptyBytes } from "@keelson/base";
import { variableLengthMax } from "../limits.ts";
import { directoryKey, isDirectory, keysBelow, makeDirectory, readFile, removeAll, writeFile } from "./files.ts";
import { output, type Program, type ProgramWorld, skip, unknownProgram } from "./program.ts";
import { noFile, noRoom, tarCommand } from "./tar-command.ts";

/** Commands that cannot be simulated, but are known to end at once. */
const skippedCommands: ReadonlySet<string> = new Set(
  "cd chmod chown cp curl date id mv nc nslookup ps set sync uname wget".split(" "),
);

export function* runProgram(name: string, args: readonly string[], world: ProgramWorld): Program {
  const operands = args.filter((argument) => !argument.startsWith("-"));
  switch (name) {
    case "true":
    case ":":
      return 0;
    case "false":
      return 1;
    case "echo":
    case "printf": {
      const line = args.filter((argument) => !/^-[neE]+$/.test(argument)).join(" ");
      return yield* print(args[0] === "-n" ? line : `${line}\n`);
    }
    case "hostname":
      return yield* print(`${world.hostname}\n`);
    case "whoami":
      return yield* print("root\n");
    case "pwd":
      return yield* print("/\n");
    case "export":
      for (const argument of args) assign(argument, world);
      return 0;
    case "env":
      return yield* args.length === 0 ? printVariables([], world) : unknownProgram("`env` with arguments", world);
    case "printenv":
      return yield* printVariables(operands, world);
    case "touch":
    case "mkdir": {
      const touch = (path: string): boolean => writeFile(world.files, path, readFile(world.files, path) ?? emptyBytes);
      const isDone = operands.every((path) => (name === "touch" ? touch(path) : makeDirectory(world.files, path)));
      return isDone ? 0 : yield* fail(`${name}: ${noRoom}`);
    }
    case "rm":
      for (const path of operands) removeAll(world.files, path);
      return 0;
    case "cat":
      return yield* concatenate(operands, world);
    case "ls":
      return yield* list(operands, world);
    case "tar":
      return yield* tarCommand(args, world);
    case "test":
    case "[":
      return isTrue(args, world) ? 0 : 1;
    default:
      return yield* skippedCommands.has(name) ? skip(`\`${name}\``, world) : unknownProgram(`\`${name}\``, world);
  }
}

/** Sets a variable if `word` is an assignment, and returns whether it is. */
export function assign(word: string, world: ProgramWorld): boolean {
  const [, name, value = ""] = /^([A-Za-z_][A-Za-z0-9_]*)=(.*)$/s.exec(word) ?? [];
  if (name !== undefined) world.variables.set(name, value.slice(0, variableLengthMax));
  return name !== undefined;
}

function* print(text: string): Program {
  yield output(text);
  return 0;
}

function* fail(message: string): Program {
  yield output(`${message}\n`, "stderr");
  return 1;
}

function* printVariables(names: readonly string[], { variables }: ProgramWorld): Program {
  if (names.length === 0) return yield* print([...variables].map(([key, value]) => `${key}=${value}\n`).join(""));
  const values = names.flatMap((name) => variables.get(name) ?? []);
  yield output(values.map((value) => `${value}\n`).join(""));
  return values.length === names.length ? 0 : 1;
}

function* concatenate(paths: readonly string[], world: ProgramWorld): Program {
  if (paths.length === 0) {
    for (let bytes = yield { kind: "input" }; bytes !== undefined; bytes = yield { kind: "input" })
      yield { kind: "output", stream: "stdout", bytes };
  }
  for (const path of paths) {
    const bytes = readFile(world.files, path);
    const problem = world.unsimulated === undefined ? "No such file or directory" : noFile;
    if (bytes === undefined) return yield* fail(`cat: can't open '${path}': ${problem}`);
    yield { kind: "output", stream: "stdout", bytes };
  }
  return 0;
}

/** Only for a user: a script that lists a directory of its image must not fail. */
function* list(paths: readonly string[], world: ProgramWorld): Program {
  if (world.unsimulated !== "fail") return yield* skip("`ls`", world);
  for (const path of paths.length === 0 ? ["/"] : paths) {
    const below = keysBelow(world.files, path).map((key) => key.slice(directoryKey(path).length).split("/")[0] ?? "");
    const names = new Set(directoryKey(path) === "/" ? [...below, "tmp"].sort() : below);
    names.delete("");
    if (readFile(world.files, path) !== undefined) names.add(path);
    else if (!isDirectory(world.files, path.replace(/(?<=.)\/+$/, ""))) return yield* fail(`ls: ${path}: ${noFile}`);
    yield output([...names].map((name) => `${name}\n`).join(""));
  }
  return 0;
}

function isTrue(args: readonly string[], world: ProgramWorld): boolean {
  const words = args.filter((word) => word !== "]");
  const [first = "", second = "", third] = words;
  if (first === "!") return !isTrue(words.slice(1), world);
  if (/^-[fs]$/.test(first)) return readFile(world.files, second) !== undefined;
  if (first === "-d") return isDirectory(world.files, second);
  if (/^-[er]$/.test(first)) return readFile(world.files, second) !== undefined || isDirectory(world.files, second);
  if (first === "-z") return second === "";
  if (first === "-n") return second !== "";
  if (second === "=" || second === "==") return first === third;
  if (second === "!=") return first !== third;
  if (second === "-lt") return Number(first) < Number(third);
  if (second === "-gt") return Number(first) > Number(third);
  return first !== "";
}
