// `keelson upgrade`: restarts this machine with the installed release, or with `--all` every machine with a package.
import { AppError } from "@keelson/base";
import { machineFiles, rootFlag, upgradeMachine, verifyPackages } from "@keelson/machine";
import { type FlagSpec, flagsHelp } from "@keelson/process";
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
    if (!values.all) {
      await upgradeMachine(machineFiles(values.root), (text) => context.out(`[upgrade] ${text}\n`), {
        allowsDowngrade,
      });
      return 0;
    }
    if (values.rollback) return runRollout({ kind: "upgrade", values, change: undefined }, context);
    const packages = await verifyPackages(values.package, values.checksums);
    const version = packages[0]?.version;
    if (version === undefined)
      throw new AppError("cli.usage", "--all needs --package, such as keelson_VERSION_amd64.deb");
    for (const { path, digest } of packages) context.out(`[upgrade] verified ${path}: SHA-256 ${digest}\n`);
    const digests = Object.fromEntries(packages.map(({ architecture, digest }) => [architecture, digest]));
    const change = { kind: "upgrade", version, digests } as const;
    return runRollout({ kind: "upgrade", values, change, packages, allowsDowngrade }, context);
  },
};
