// `keelson forget`: erases the earlier values of a Secret or ConfigMap from the store.
import { AppError } from "@keelson/base";
import type { Copies } from "@keelson/history";
import { confirm } from "../../history/confirm.ts";
import { historyCommand, namespaceFlag, onlyObject, recordingFlags, scopeOf } from "../../history/history-command.ts";
import { printable } from "../../history/output.ts";

export const forgetCommand = historyCommand({
  name: "forget",
  summary: "erase the earlier values of a leaked Secret",
  usage: "secret/NAME | configmap/NAME",
  description: `Change or delete the object first: its current value is kept. Who changed it and when stays in the history. This cannot be undone,
and it does not reach backups and exported files. It lists the other objects that hold a copy of an erased value. For a workload it erases
nothing, and lists where the earlier values of its environment variables are.`,
  flags: { ...namespaceFlag, ...recordingFlags, yes: { kind: "bool", default: false, help: "do not ask (-y)" } },
  args: [1, 2],
  run: async ({ values, args, connection, output, context }) => {
    const object = onlyObject(args);
    if (!values.yes && !(await confirm(context, `Erase the earlier values of ${printable(object)} for good?`)))
      throw new AppError("cli.usage", "nothing was erased; --yes erases without asking");
    const erased = await connection.call<{ object: string; exists: boolean } & Partial<Copies>>(
      "POST",
      "erasures",
      scopeOf(connection, object, values),
    );
    if (output.isJson) output.json(erased);
    else {
      output.line(`erased the earlier values of ${erased.object}${erased.exists ? "; its current value is kept" : ""}`);
      for (const line of copyLines(erased)) output.line(line);
    }
    return 0;
  },
});

/** An API server of an earlier release does not search for copies. */
function copyLines({ copies = [], isComplete = false }: Partial<Copies>): readonly string[] {
  const places = copies.map(({ object, ref, fields, isCurrent }) => {
    const where = `${object}${ref.namespace === "" ? "" : ` -n ${ref.namespace}`}`;
    return printable(`  ${where}: ${fields.join(", ")}${isCurrent ? "" : " (in its history)"}`);
  });
  return [
    ...(places.length === 0 ? [] : ["NOT erased, but they hold a copy:", ...places]),
    ...(places.length === 0
      ? []
      : ["Revoke the values. A listed Secret or ConfigMap can be changed and forgotten too."]),
    ...(isComplete ? [] : ["The search for copies was incomplete: there may be others."]),
  ];
}
