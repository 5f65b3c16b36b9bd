// `keelson certs rotate-ca`: replaces every CA and shared key of a cluster, for example after a leak.
import { AppError } from "@keelson/base";
import { rotateLocalCas } from "@keelson/local";
import { rotateMachineCas } from "@keelson/machine";
import { flagsHelp, type FlagSpec, parseFlags } from "@keelson/process";
import type { Command } from "../command.ts";
import { targetFlags, certsTargetOf } from "./certs-target.ts";

const flags = {
  ...targetFlags,
  skip: { kind: "list", default: [], help: "machines not to wait for; they must join again afterwards" },
  timeout: { kind: "duration", default: 900_000, help: "how long to wait for a machine" },
  "token-grace": {
    kind: "duration",
    default: 3_600_000,
    help: "how long pods get to refresh their tokens before the old service-account key is removed",
  },
} as const satisfies FlagSpec;

const afterwards = `Next steps:
  - Replace every kubeconfig that was copied or created before, and take a new backup.
  - Restart pods that use the API: until then they also trust the old CA.
  - After a leak, also run keelson encryption rotate, and give backups a new passphrase: they hold the new keys.
  - After a leak, review RBAC bindings, join tokens, Secrets and workloads for what an intruder may have left.
`;

export const certsRotateCommand: Command = {
  name: "certs rotate-ca",
  summary: "replace all CAs and keys, for example after a leak",
  help: `keelson certs rotate-ca: replace every CA, the service-account key and the NATS seeds while the cluster runs. All earlier
certificates, tokens and kubeconfigs stop working. Run it on one control-plane machine; run it again to continue after an
interruption.\n\n${flagsHelp(flags)}`,
  flags,
  run: async (argv, { out }) => {
    const parsed = parseFlags(flags, { argv });
    if (!parsed.ok) throw new AppError("cli.usage", parsed.problems.join("; "));
    const { values, positional } = parsed;
    if (positional.length > 0) throw new AppError("cli.usage", "rotate-ca takes no name: it replaces all CAs");
    const target = certsTargetOf(values);
    const options = { tokenGraceMs: values["token-grace"], say: (line: string) => out(`${line}\n`) };
    if ("dataDir" in target) {
      if (parsed.given.has("skip") || parsed.given.has("timeout"))
        throw new AppError("cli.usage", "--skip and --timeout are for clusters on several machines");
      await rotateLocalCas(target.dataDir, options);
    } else {
      const skipped = await rotateMachineCas(target.files, {
        ...options,
        skip: values.skip,
        timeoutMs: values.timeout,
      });
      if (skipped.length > 0) out(`Skipped: ${skipped.join(", ")}. Each needs keelson reset and keelson join.\n`);
    }
    out(afterwards);
    return 0;
  },
};
