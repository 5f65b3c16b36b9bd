// `keelson forget`: erases the earlier values of a Secret or ConfigMap from the store.
import { AppError } from "@keelson/base";
import { confirm } from "../../history/confirm.ts";
import { historyCommand, namespaceFlag, scopeOf, takeObject } from "../../history/history-command.ts";
import { printable } from "../../history/output.ts";

export const forgetCommand = historyCommand({
  name: "forget",
  summary: "erase the earlier values of a leaked Secret",
  usage: "secret/NAME | configmap/NAME",
  description: `Change or delete the object first: its current value is kept. Who changed it and when stays in the history. This cannot be undone,
and it does not reach backups and exported files.`,
  flags: { ...namespaceFlag, yes: { kind: "bool", default: false, help: "do not ask (-y)" } },
  args: [1, 2],
  run: async ({ values, args, connection, output, context }) => {
    const { object } = takeObject(args);
    if (!values.yes && !(await confirm(context, `Erase the earlier values of ${printable(object)} for good?`)))
      throw new AppError("cli.usage", "nothing was erased; --yes erases without asking");
    const erased = await connection.call<{ object: string; exists: boolean }>(
      "POST",
      "erasures",
      scopeOf(connection, object, values),
    );
    if (output.isJson) output.json(erased);
    else
      output.line(`erased the earlier values of ${erased.object}${erased.exists ? "; its current value is kept" : ""}`);
    return 0;
  },
});
