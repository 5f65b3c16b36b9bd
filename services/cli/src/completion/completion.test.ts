// Proves in the real shells that commands, flags and the values of flags are completed, and that no flag is forgotten.
import { execFileSync, spawnSync } from "node:child_process";
import { expect, test } from "vitest";
import { commands } from "../catalogue.ts";
import { bashCompletion } from "./bash.ts";
import { fishCompletion } from "./fish.ts";
import { positionsOf } from "./positions.ts";
import { zshCompletion } from "./zsh.ts";

const positions = positionsOf(commands);
const lacks = (shell: string): boolean => spawnSync(shell, ["-c", "exit"]).status !== 0;

/** A command line whose last word is unfinished, and the expected completions. */
const cases: readonly { readonly typed: readonly string[]; readonly offered: readonly string[] }[] = [
  { typed: ["sta"], offered: ["start", "status"] },
  { typed: ["store", "s"], offered: ["snapshot"] },
  { typed: ["store", "snapshot", ""], offered: ["restore", "status"] },
  { typed: ["up", "--sc"], offered: ["--scheduler-config", "--schedulers"] },
  { typed: ["up", "--runtime", "h"], offered: ["hollow"] },
  { typed: ["kill", "store-1", "--d"], offered: ["--data-dir"] },
  { typed: ["completion", ""], offered: ["bash", "fish", "zsh"] },
];

test("every flag that a command's help lists is completed, and no other", () => {
  const listed = commands.flatMap(({ name, help }) =>
    [...help.matchAll(/^ +--([a-z][a-z0-9-]*)/gm)].map(([, flag]) => `${name} --${flag}`),
  );
  const completed = commands
    .filter((command) => command.isTool?.([]) !== true)
    .flatMap(({ name, flags }) => Object.keys(flags).map((flag) => `${name} --${flag}`));
  expect(listed.length).toBeGreaterThan(30);
  expect(new Set(completed)).toEqual(new Set(listed));
});

test.each(cases)("bash completes $typed", ({ typed, offered }) => {
  const words = ["keelson", ...typed].map((word) => `"${word}"`).join(" ");
  const script = `${bashCompletion(positions)}
COMP_WORDS=(${words}); COMP_CWORD=${typed.length}; _keelson; printf '%s\\n' "\${COMPREPLY[@]}"`;
  expect(sorted(execFileSync("bash", ["-c", script], { encoding: "utf8" }))).toEqual(offered);
});

test("bash takes --flag=value apart", () => {
  const script = `${bashCompletion(positions)}
COMP_WORDS=(keelson up --runtime = c); COMP_CWORD=4; _keelson; echo "\${COMPREPLY[@]}"`;
  expect(execFileSync("bash", ["-c", script], { encoding: "utf8" })).toBe("containerd\n");
});

test.skipIf(lacks("fish")).each(cases)("fish completes $typed (skipped without fish)", ({ typed, offered }) => {
  const script = `${fishCompletion(positions)}\ncomplete -C "keelson ${typed.join(" ")}"`;
  const lines = execFileSync("fish", ["--no-config", "-c", script], { encoding: "utf8" });
  expect(sorted(lines).map((line) => line.split("\t")[0])).toEqual(offered);
});

test.skipIf(lacks("zsh")).each(cases)("zsh completes $typed (skipped without zsh)", ({ typed, offered }) => {
  // Stubs for zsh's completion functions, which exist only during interactive completion.
  const script = `compdef() { : }; compset() { false }; _files() { : }; compadd() { print -l -- "$@" }
_describe() { print -l -- "\${(P@)@[-1]%%:*}" }
${zshCompletion(positions)}
words=(keelson ${typed.map((word) => `"${word}"`).join(" ")}); CURRENT=${typed.length + 1}; PREFIX="$words[-1]"; _keelson`;
  const all = sorted(execFileSync("zsh", ["-f", "-c", script], { encoding: "utf8" }));
  expect(all.filter((word) => word.startsWith(typed.at(-1) ?? ""))).toEqual(offered);
});

function sorted(text: string): string[] {
  return text
    .split("\n")
    .filter((line) => line !== "")
    .sort();
}
