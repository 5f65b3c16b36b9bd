// `keelson diff`: what differs between two moments, or between two clusters.
import { statSync } from "node:fs";
import { AppError } from "@keelson/base";
import { compareStates, type ObjectDiff, patchLines, type StoredObject } from "@keelson/history";
import { describeCluster } from "../../history/cluster-name.ts";
import type { Connection } from "../../history/connection.ts";
import {
  connect,
  fileFlag,
  historyCommand,
  scopeFlags,
  scopeOf,
  secretsFlag,
  takeObject,
} from "../../history/history-command.ts";
import { objectForFork } from "../../history/fork-objects.ts";
import { requireKnown } from "../../history/known-names.ts";
import { Output, type Span } from "../../history/output.ts";
import { printLimits } from "../../history/recording-limits.ts";
import { printPatch, qualified } from "../../history/render.ts";

export const diffCommand = historyCommand({
  name: "diff",
  summary: "show what differs between two moments",
  usage: "WHEN [WHEN] [KIND[/NAME]]",
  description: `The second moment is now by default. WHEN is a revision, a time (2026-01-31T12:00:00Z), a time ago (10m, 2d) or a tag.
namespace/NAME stands for the namespace and its contents. A list that was only reordered is not a difference.`,
  flags: {
    ...scopeFlags,
    ...fileFlag,
    ...secretsFlag,
    stat: { kind: "bool", default: false, help: "one line for each object" },
    all: { kind: "bool", default: false, help: "also status, Leases and Events" },
    against: {
      kind: "string",
      default: undefined,
      help: "compare WHEN with the present of this kubeconfig or data directory, such as a fork's",
    },
  },
  args: [1, 4],
  run: async ({ values, args: [from = "", ...more], connection, output, context }) => {
    const since = await connection.revisionOf(from, { start: true });
    const to = await secondMoment(connection, more[0]);
    const { object, rest } = takeObject(to === undefined ? more : more.slice(1));
    if (rest.length > 0) throw new AppError("cli.usage", `unexpected argument: ${rest.join(" ")}`);
    const options = { all: values.all, showSecrets: values["show-secrets"], limit: 500 };
    let diffs: readonly ObjectDiff[];
    if (values.against === undefined) {
      const until = to ?? (await connection.revisionOf("now"));
      const scope = scopeOf(connection, object, values);
      diffs = await Array.fromAsync(connection.items<ObjectDiff>("diffs", { ...scope, ...options, since, until }));
      if (diffs.length === 0) await requireKnown(connection, scope);
      // A difference rests on its two states, and on nothing between them.
      const ends = [since, until].map((revision) => ({ ...scope, since: revision, until: revision }));
      await printLimits(connection, output, ...ends);
    } else {
      if (more.length > 0)
        throw new AppError("cli.usage", "--against takes one moment and no object; narrow it with -n");
      const isFolder = statSync(values.against, { throwIfNoEntry: false })?.isDirectory() === true;
      const otherOutput = new Output(context, values);
      const choice = isFolder ? { "data-dir": values.against } : { kubeconfig: values.against };
      const other = await connect(choice, "diff", { context, output: otherOutput });
      if (otherOutput.cluster !== undefined) output.hint(`Compared with: ${describeCluster(otherOutput.cluster)}`);
      const stateOf = async (of: Connection, until: number): Promise<readonly StoredObject[]> => {
        const all = await Array.fromAsync(
          of.items<StoredObject>("states", { until, showSecrets: options.showSecrets, limit: 500 }),
        );
        // Every cluster has addresses and credentials of its own, and a fork leaves them out.
        return all.flatMap(({ ref, object: stored }) => {
          const object = objectForFork({ ref, object: stored });
          return object === undefined || (values.namespace ?? ref.namespace) !== ref.namespace ? [] : { ref, object };
        });
      };
      const theirs = await other
        .revisionOf("now")
        .then((now) => stateOf(other, now))
        .finally(() => other.close());
      await printLimits(connection, output, { since, until: since });
      diffs = compareStates(await stateOf(connection, since), theirs, { isAll: values.all });
    }
    if (output.isJson) output.json({ objects: diffs });
    else if (values.stat) printStat(output, diffs);
    else for (const one of diffs) printPatch(output, one);
    return 0;
  },
});

/** A plain word is a tag if there is one of that name, and otherwise a kind. */
async function secondMoment(connection: Connection, word: string | undefined): Promise<number | undefined> {
  if (word === undefined || word.includes("/")) return undefined;
  if (/^[#~]?\d|^now$/i.test(word)) return connection.revisionOf(word);
  const { items } = await connection.get<{ items: readonly { name: string }[] }>("tags");
  return items.some(({ name }) => name === word) ? connection.revisionOf(word) : undefined;
}

function printStat(output: Output, diffs: readonly ObjectDiff[]): void {
  const rows = diffs.map((one): Span[] => {
    const count = (mark: string): number => patchLines(one).filter((line) => line.mark === mark).length;
    const what =
      one.before === undefined
        ? "created"
        : one.after === undefined
          ? "deleted"
          : one.fields.slice(0, 3).join(", ") || "not known: the history lacks a version's contents";
    const more = one.before !== undefined && one.after !== undefined && one.fields.length > 3 ? ", …" : "";
    return [["cyan", qualified(one)], ["green", `+${count("+")}`], ["red", `-${count("-")}`], what + more];
  });
  output.table(rows);
  output.line(`${diffs.length} ${diffs.length === 1 ? "object" : "objects"} changed`);
}
