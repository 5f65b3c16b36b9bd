// `keelson store backup`: the continuous backup of a standalone store, as a process in the foreground.
import { listFiles, openStorage, storeLogOver } from "@keelson/backup";
import { type FlagSpec, flagsHelp, parseFlags } from "@keelson/process";
import { usageError } from "../arguments.ts";
import type { Command } from "../command.ts";
import {
  checkLocation,
  claimsLocation,
  continuousFlags,
  runContinuousBackup,
  settingsOf,
} from "../continuous-backup.ts";
import { parseCredentials, storeTlsFlags, withStore } from "../store-access.ts";

const flags = {
  ...continuousFlags,
  endpoints: { kind: "list", default: ["127.0.0.1:2379"], help: "client URLs of all members" },
  ...storeTlsFlags,
  user: {
    kind: "string",
    default: undefined,
    help: "name:password of a user with the role root, if authentication is enabled; or set ETCDCTL_USER",
  },
} as const satisfies FlagSpec;

/** A warning that lasts is printed again after this long. */
const repeatMs = 60_000;

export const storeBackupCommand: Command = {
  name: "store backup",
  summary: "run the continuous backup of a standalone store",
  help: `keelson store backup --to LOCATION: copy every change of a standalone store to a directory or to S3 within a second, encrypted,
until it is stopped. It keeps no state of its own. Run it on two hosts to survive the loss of one.
keelson store snapshot restore restores any moment of it.

${flagsHelp(flags)}`,
  flags,
  run: async (argv, context) => {
    const parsed = parseFlags(flags, { argv, env: {} });
    if (!parsed.ok) throw usageError(...parsed.problems);
    const { values } = parsed;
    if (parsed.positional.length > 0) throw usageError("specify the location with --to");
    const settings = settingsOf(values, context.env);
    const user = values.user ?? context.env["ETCDCTL_USER"];
    if (values.endpoints.length === 0) throw usageError("specify the store with --endpoints");
    const credentials = user === undefined ? undefined : parseCredentials(user);
    await withStore({ ...values, credentials }, async (members, any) => {
      const isTakeover = claimsLocation(values);
      for (const warning of await checkLocation(settings, storeLogOver([any]), isTakeover))
        context.problem(`warning: ${warning}`);
      // This command keeps no state, so only its user knows whether there should have been files.
      const storage = openStorage(settings.location);
      if ((await listFiles(storage)).length === 0)
        context.out(`${storage.locate("")} holds no backup; a new one begins\n`);
      let printed = { state: "starting", warnings: 0, isChecked: false, atMs: 0 };
      await runContinuousBackup(settings, {
        log: storeLogOver(members),
        mayStandBy: false,
        isTakeover,
        onStatus: ({ state, revision, warnings, isChecked, summary }) => {
          if (isChecked && !printed.isChecked) context.out(`${summary}\n`);
          printed = { ...printed, isChecked };
          const isRepeatDue = warnings.length > 0 && performance.now() - printed.atMs >= repeatMs;
          if (state === printed.state && warnings.length === printed.warnings && !isRepeatDue) return;
          printed = { state, warnings: warnings.length, isChecked, atMs: performance.now() };
          for (const warning of warnings) context.problem(`warning: ${warning}`);
          context.out(
            `${state === "shipping" ? "shipping" : "waiting for a base snapshot"}, at revision ${revision}\n`,
          );
        },
      });
    });
    return 0;
  },
};
