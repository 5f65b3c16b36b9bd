// What `keelson reconfigure` checks of the files that flags name before it restarts anything: that their processes accept
// them, and that the API server can still read every stored object. One that cannot becomes ready all the same, so the
// health checks of a restart would not notice.
import { AppError, messageOf } from "@keelson/base";
import {
  checkStoredObjects,
  encryptionFlag,
  type FlagFile,
  flagFileProblems,
  keyringTextOf,
  type MachineFiles,
  storedObjects,
} from "@keelson/machine";
import { RpcError } from "@keelson/ports";
import { askControl, type ClusterReport } from "@keelson/supervisor";
import { withStore } from "../../store-access.ts";

export type FileChange = {
  readonly machine: MachineFiles;
  /** The items of `--remove-extra-args`. */
  readonly removed: readonly string[];
  /** Names of preflight checks whose errors do not count. */
  readonly ignored: readonly string[];
};

/** `named` are the files of the flags that the command sets. Throws AppError `cli.usage` or `machine.preflight`. */
export async function checkFileChange(named: readonly FlagFile[], change: FileChange): Promise<void> {
  const { machine, removed, ignored } = change;
  const invalid = await flagFileProblems(named);
  if (invalid.length > 0) throw new AppError("cli.usage", `${invalid.join("; ")}. Nothing was changed`);
  const configuration = named.find(({ flag }) => flag === encryptionFlag)?.content;
  if (configuration === undefined && !removed.includes(encryptionFlag)) return;
  if (ignored.some((name) => ["all", "encryption"].includes(name.toLowerCase()))) return;
  let problems: readonly string[];
  try {
    const { store } = (await askControl(machine.layout.controlSocket, "GET", "/cluster")) as ClusterReport;
    const access = { endpoints: store.endpoints, cacert: store.ca, cert: store.cert, key: store.key };
    ({ problems } = await withStore(access, (_, channel) =>
      checkStoredObjects(configuration, storedObjects(channel), keyringTextOf(machine)),
    ));
  } catch (error) {
    if (!(error instanceof AppError || error instanceof RpcError)) throw error;
    const advice = "If this command is to repair the machine, add --ignore-preflight-errors=Encryption";
    const text = `it is not known whether the stored objects stay readable: ${messageOf(error)}`;
    throw new AppError("machine.preflight", `${text}. ${advice}. Nothing was changed`, { cause: error });
  }
  if (problems.length > 0)
    throw new AppError(
      "machine.preflight",
      `the API server could not read all objects: ${problems.join("; ")}. Keep that provider until the objects have been ` +
        "rewritten, or add --ignore-preflight-errors=Encryption. Nothing was changed",
    );
}
