// `keelson upgrade`: restarts this machine with the installed release, or with `--all` every machine with a package.
import { AppError } from "@keelson/base";
import { keyringFileName } from "@keelson/components/encryption";
import { isEarlierVersion } from "@keelson/lifecycle";
import {
  encryptionFlag,
  keyringTextOf,
  loadSettings,
  machineFiles,
  type MachineFiles,
  rootFlag,
  upgradeMachine,
  verifyPackages,
} from "@keelson/machine";
import { type FlagSpec, flagsHelp } from "@keelson/process";
import { backupAdvice } from "../../backup-advice.ts";
import type { Command } from "../../command.ts";
import { readWords } from "./machine.ts";
import { checkRolloutFlags, rolloutFlags, runRollout } from "./rollout.ts";

const flags = {
  ...rootFlag,
  ...rolloutFlags,
  package: { kind: "list", default: [], help: "with --all: the release's Debian package, one for each architecture" },
  checksums: {
    kind: "string",
    default: undefined,
    help: "with --all: the release's list of SHA-256 checksums (default: SHA256SUMS beside the package)",
  },
  "allow-downgrade": {
    kind: "bool",
    default: false,
    help: "accept an earlier release than the one from --all that runs",
  },
  "dry-run": {
    kind: "bool",
    default: false,
    help: "with --all: check the package and the machines, and change nothing",
  },
} as const satisfies FlagSpec;

const onceUpgraded = "Once all machines are upgraded, Secrets get encrypted, and the following holds.\n";
/** The last release whose API server does not read the generated keys by itself. */
const lastWithoutKeys = "0.8.0";

export const upgradeCommand: Command = {
  name: "upgrade",
  summary: "upgrade this machine, or all machines",
  help: `keelson upgrade: restart this machine's processes with the installed release. Install the new release first, and upgrade one machine
at a time. The command fails while another control plane is down or being upgraded. To roll back, install the old release and
run it again.

keelson upgrade --all --package FILE: verify the package, send it to every machine, take a backup, and restart one machine at a time with
it. If a machine does not come up, all are rolled back. After an interruption, run the command again.

${flagsHelp(flags)}`,
  flags,
  run: async (argv, context) => {
    const { values, given } = readWords(flags, argv, 0);
    checkRolloutFlags(values, given, ["package", "checksums", "dry-run"]);
    const allowsDowngrade = values["allow-downgrade"];
    const files = machineFiles(values.root);
    if (!values.all) {
      const isFirstWithKeys =
        loadSettings(files.settings).role === "control-plane" && keyringTextOf(files) === undefined;
      await upgradeMachine(files, (text) => context.out(`[upgrade] ${text}\n`), { allowsDowngrade });
      if (isFirstWithKeys) context.out(`\n${onceUpgraded}${backupAdvice(files).advice}\n`);
      return 0;
    }
    if (values.rollback) return runRollout({ kind: "upgrade", values, change: undefined }, context);
    const packages = await verifyPackages(values.package, values.checksums);
    const version = packages[0]?.version;
    if (version === undefined)
      throw new AppError("cli.usage", "--all needs --package, such as keelson_VERSION_amd64.deb");
    if (allowsDowngrade) requireReadableAfterDowngrade(files, version);
    for (const { path, digest } of packages) context.out(`[upgrade] verified ${path}: SHA-256 ${digest}\n`);
    const digests = Object.fromEntries(packages.map(({ architecture, digest }) => [architecture, digest]));
    const change = { kind: "upgrade", version, digests } as const;
    return runRollout({ kind: "upgrade", values, change, packages, allowsDowngrade }, context);
  },
};

/** Throws AppError `rollout.downgrade` if the API servers of that release could not decrypt the Secrets. */
function requireReadableAfterDowngrade(files: MachineFiles, version: string): void {
  if (isEarlierVersion(lastWithoutKeys, version) || keyringTextOf(files) === undefined) return;
  // A user's own configuration must have the keys of all Secrets by then, as the manual says.
  if (loadSettings(files.settings).cluster.extraArgs?.["apiserver"]?.["encryption-provider-config"] !== undefined)
    return;
  const command = `keelson reconfigure --all --extra-args ${encryptionFlag}=${files.pki(keyringFileName)}`;
  throw new AppError("rollout.downgrade", `${version} could not decrypt the Secrets. First run: ${command}`);
}
