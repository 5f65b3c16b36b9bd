// `keelson why KIND/NAME`: shows the changes that led to an object's state, with the author and cause of each.
import { AppError } from "@keelson/base";
import { builtinKinds, type Kind, storageKey } from "@keelson/api";
import { usualDataDir } from "@keelson/supervisor";
import { type FlagSpec, flagsHelp, parseFlags } from "@keelson/process";
import { withStore } from "../cluster-store.ts";
import type { Command } from "../command.ts";
import { table } from "../render.ts";
import { type Step, historyOf } from "../why/object-history.ts";

const flags = {
  namespace: { kind: "string", default: "default", help: "namespace of the object" },
  "data-dir": { kind: "string", default: usualDataDir, help: "the cluster's data directory" },
  all: { kind: "bool", default: false, help: "also show changes that only update counts and conditions" },
  json: { kind: "bool", default: false, help: "print one JSON object" },
} as const satisfies FlagSpec;

export const whyCommand: Command = {
  name: "why",
  summary: "show an object's history: who changed it, and why",
  help: `keelson why KIND/NAME [-n NAMESPACE]: show who changed an object and what caused each change, within the --history retention.
It also works for deleted objects.

${flagsHelp(flags)}`,
  flags,
  run: async (argv, context) => {
    const parsed = parseFlags(flags, { argv: argv.map((word) => word.replace(/^-n(?==|$)/, "--namespace")) });
    const problems = parsed.ok ? [] : parsed.problems;
    const [word = "", name = word.split("/")[1] ?? "", ...more] = parsed.ok ? parsed.positional : [];
    if (!parsed.ok || name === "" || more.length > 0)
      throw new AppError("cli.usage", [...problems, "specify an object: keelson why pod/web-1"].join("; "));
    const { values } = parsed;
    const kind = kindOf(word.split("/")[0] ?? "");
    const key = storageKey(kind, values.namespace, name);
    const history = await withStore(values["data-dir"], (client, clock) => historyOf(client, clock, key));
    if (history === undefined)
      throw new AppError("cli.unknown", `nothing is known of ${kind.singular}/${name} in the history that is kept`);
    const shown = values.all ? history : history.filter(({ isReport }) => !isReport);
    context.out(values.json ? `${JSON.stringify({ steps: shown })}\n` : `${render(shown)}\n`);
    return 0;
  },
};

/** Accepts every name that kubectl accepts. */
function kindOf(word: string): Kind {
  const [resource = "", ...group] = word.toLowerCase().split(".");
  const found = builtinKinds.all.find(
    (kind) =>
      kind.keyPrefix !== "" &&
      [kind.resource, kind.singular, ...kind.shortNames].includes(resource) &&
      (group.length === 0 || kind.group.startsWith(group.join("."))),
  );
  if (found === undefined) throw new AppError("cli.usage", `there is no kind ${JSON.stringify(word)}`);
  return found;
}

function render(history: readonly Step[]): string {
  const rows = history.map(({ revision, atMs, who, object, did, because }, index) => [
    String(revision),
    atMs === undefined ? "-" : new Date(atMs).toISOString().slice(11, 23),
    who,
    object === history[index - 1]?.object ? "" : object,
    because === "" ? did : `${did}, because: ${because}`,
  ]);
  return table([["REVISION", "TIME", "WHO", "OBJECT", "WHAT AND WHY"], ...rows]);
}
