// `keelson encryption rotate`: replaces the generated key that encrypts Secrets, on machines or on a local cluster.
import { setTimeout as sleep } from "node:timers/promises";
import { readTextFile } from "@keelson/adapters/node";
import { AppError, formatDuration } from "@keelson/base";
import {
  advanceEncryption,
  type EncryptedCluster,
  keyringFileName,
  readKeyring,
  requestRotation,
  unfinishedEncryption,
} from "@keelson/components/encryption";
import { userEncryptionConfigOf, withLocalEncryption } from "@keelson/local";
import { loadSettings, withMachineEncryption } from "@keelson/machine";
import { flagsHelp, type FlagSpec, parseFlags } from "@keelson/process";
import { Deadline } from "@keelson/supervisor";
import type { Command } from "../command.ts";
import { certsTargetOf, targetFlags } from "./certs-target.ts";

const flags = {
  ...targetFlags,
  timeout: { kind: "duration", default: 900_000, help: "how long to wait for the rotation to finish" },
} as const satisfies FlagSpec;

const pollMs = 500;

export const encryptionRotateCommand: Command = {
  name: "encryption rotate",
  summary: "replace the key that encrypts Secrets",
  help: `keelson encryption rotate: generate a new key, give it to every API server, and rewrite all Secrets with it. Nothing restarts. The old
keys stay, and only decrypt, so the history and all backups remain readable. Run it on one control plane, or for a local
cluster. After an interruption, run it again.\n\n${flagsHelp(flags)}`,
  flags,
  run: async (argv, { out }) => {
    const parsed = parseFlags(flags, { argv });
    if (!parsed.ok) throw new AppError("cli.usage", parsed.problems.join("; "));
    const { values, positional } = parsed;
    if (positional.length > 0) throw new AppError("cli.usage", `unexpected argument: ${positional[0]}`);
    const target = certsTargetOf(values);
    const options = { timeoutMs: values.timeout, say: (line: string) => out(`${line}\n`) };
    if ("dataDir" in target) {
      await requireGeneratedKeys(userEncryptionConfigOf(target.dataDir));
      options.say(`cluster: the local one in ${target.dataDir}`);
      await withLocalEncryption(target.dataDir, (cluster, api) =>
        rotate(cluster, { ...options, advance: () => advanceEncryption(cluster, { api }) }),
      );
    } else {
      const { name, cluster: settings } = loadSettings(target.files.settings);
      const ownFile = settings.extraArgs?.["apiserver"]?.["encryption-provider-config"];
      // The flag names the generated file after a rollback to 0.8.
      if (ownFile !== target.files.pki(keyringFileName)) await requireGeneratedKeys(ownFile);
      options.say(`cluster: ${settings.clusterName}, of the machine ${name}`);
      await withMachineEncryption(target.files, (cluster) => rotate(cluster, options));
    }
    return 0;
  },
};

/** Throws AppError `cli.usage` if the user's configuration at `path` takes the place of the generated keys. */
async function requireGeneratedKeys(path: string | undefined): Promise<void> {
  if (path === undefined) return;
  const { readEncryptionConfig } = await import("@keelson/service-apiserver/check-files");
  const config = readEncryptionConfig(readTextFile(path));
  const names = config.ok ? config.value.flatMap(({ resources }) => resources) : ["secrets"];
  if (names.some((name) => ["secrets", "*.", "*.*"].includes(name)))
    throw new AppError("cli.usage", `your own ${path} decides how Secrets are stored, so rotate the keys in that file`);
}

type RotateOptions = {
  readonly timeoutMs: number;
  readonly say: (line: string) => void;
  /** Takes the steps, where no agent does. Resolves with how far they got. */
  readonly advance?: () => ReturnType<typeof advanceEncryption>;
};

/** Throws AppError `machine.not-ready` if the rotation does not finish in time. */
async function rotate(cluster: EncryptedCluster, { timeoutMs, say, advance }: RotateOptions): Promise<void> {
  if (!(await requestRotation(cluster))) say("continuing what is unfinished");
  const deadline = new Deadline(timeoutMs);
  let said: string | undefined;
  for (;;) {
    const unfinished = await look(cluster, advance);
    if (unfinished === undefined) break;
    if (deadline.hasPassed()) {
      const text = `after ${formatDuration(timeoutMs)}, ${unfinished}. Run the command again to go on`;
      throw new AppError("machine.not-ready", text);
    }
    if (unfinished !== said) say(unfinished);
    said = unfinished;
    await sleep(pollMs);
  }
  say(`all Secrets are encrypted with the key ${readKeyring(cluster.keyringFile).active} of ${cluster.keyringFile}`);
}

/** Resolves with what is unfinished. An outage of the store or the API is part of that. */
async function look(cluster: EncryptedCluster, advance: RotateOptions["advance"]): Promise<string | undefined> {
  try {
    await advance?.();
    return await unfinishedEncryption(cluster);
  } catch (error) {
    if (!(error instanceof AppError) || !(error.retryable || error.code.endsWith(".uncertain"))) throw error;
    return `the cluster does not answer: ${error.message}`;
  }
}
