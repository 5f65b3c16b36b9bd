// The possible completions at each position of a `keelson` command line. The three shells' scripts are generated from
// this.
import type { Flag } from "@keelson/process";
import type { Command } from "../command.ts";

export type Next = { readonly word: string; readonly about: string };

export type FlagEntry = {
  /** With its dashes. */
  readonly name: string;
  readonly about: string;
  readonly takesValue: boolean;
  /** Empty: any value. */
  readonly choices: readonly string[];
};

export type Positions = {
  /** The next command word, by the words before the cursor: `""`, `store`, `store snapshot`. */
  readonly groups: ReadonlyMap<string, readonly Next[]>;
  readonly commands: readonly {
    readonly name: string;
    readonly words: readonly string[];
    readonly flags: readonly FlagEntry[];
  }[];
};

export function positionsOf(commands: readonly Command[]): Positions {
  const groups = new Map<string, Next[]>();
  for (const { name, summary } of commands) {
    const words = name.split(" ");
    for (const [i, word] of words.entries()) {
      const before = words.slice(0, i).join(" ");
      const group = groups.get(before) ?? [];
      groups.set(before, group);
      const isWhole = i === words.length - 1;
      if (!group.some((next) => next.word === word))
        group.push({ word, about: isWhole ? summary : `see keelson ${words.slice(0, i + 1).join(" ")} --help` });
    }
  }
  return {
    groups,
    commands: commands.map(({ name, words = [], flags }) => ({
      name,
      words,
      flags: Object.entries(flags).map(([flag, spec]) => entryOf(flag, spec)),
    })),
  };
}

function entryOf(name: string, flag: Flag): FlagEntry {
  return {
    name: `--${name}`,
    about: flag.help,
    takesValue: flag.kind !== "bool",
    choices: flag.kind === "string" ? (flag.oneOf ?? []) : [],
  };
}
