// The agent task that brings a standby's files up to date after it has missed a `reconfigure --all`, such as the rotation of an
// encryption key. The processes that read these files start only with a takeover, so nothing has to restart.
import { rmSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import { AppError } from "@keelson/base";
import { textOf } from "@keelson/pki";
import type { RpcChannel } from "@keelson/ports";
import type { MachineFiles } from "../files.ts";
import { checkStoredObjects } from "../flag-files/check-contents.ts";
import { encryptionFlag, valueOfFlag } from "../flag-files/file-flags.ts";
import { digestOfFile, digestOnDisk, type FileContents, findFlagFiles } from "../flag-files/find-files.ts";
import { installFiles } from "../flag-files/install-files.ts";
import { compareEveryMs } from "../flag-files/limits.ts";
import { machinePorts } from "../listeners.ts";
import { keyringTextOf, trustedCas } from "../pki/shared-keys.ts";
import { repeat } from "../repeat.ts";
import { askForFiles } from "../rollout/fetch-files.ts";
import { latestJob } from "../rollout/job.ts";
import { readCrossSigned } from "../rollout/rollout-store.ts";
import { loadSettings, type MachineSettings, saveSettings } from "../settings/machine-settings.ts";
import { storeAccess, withChannel } from "../store/store-access.ts";
import { storedObjects } from "../store/stored-objects.ts";
import type { AgentContext, RunningTask } from "../task.ts";
import { type OutdatedFlag, outdatedFlags } from "./outdated-files.ts";
import { hasUnfinishedRollout, readControlPlanes } from "./replica.ts";

export function followFlagFiles({ files, settings: { address } }: AgentContext): RunningTask {
  const step = async (signal: AbortSignal) => {
    await withChannel(address, storeAccess(files, []).tls, (channel) => follow(files, channel, signal));
    return { againMs: compareEveryMs };
  };
  return repeat("get the files that flags name from the control planes", step, compareEveryMs);
}

async function follow(files: MachineFiles, channel: RpcChannel, signal: AbortSignal): Promise<void> {
  let settings = loadSettings(files.settings);
  // A rollout may bring a file here before most control planes have it.
  if (settings.operation !== undefined || (await hasUnfinishedRollout(channel))) return;
  const outdated = outdatedFlags(findFlagFiles(settings.cluster.extraArgs), await readControlPlanes(channel));
  // The store runs here, and would need a restart for its files.
  for (const one of outdated.filter(({ flag }) => !flag.startsWith("store."))) {
    const contents = await fetchFiles(files, one);
    const isEncryption = one.flag === encryptionFlag;
    if (isEncryption) await requireNoKeyLost(channel, { files, settings }, contents.get(one.path));
    const isUndisturbed = isDeepStrictEqual(loadSettings(files.settings), settings);
    if (signal.aborted || !isUndisturbed || latestJob(files)?.state === "running") return;
    const journal = files.layout.data("followed-files.json");
    installFiles(contents, journal);
    rmSync(journal, { force: true });
    if (!isEncryption || valueOfFlag(settings.cluster.extraArgs, encryptionFlag) === one.path) continue;
    settings = withEncryption(settings, one.path);
    saveSettings(files.settings, settings);
  }
}

/** Only contents with the digests in the store count: no Kubernetes client can write those. Throws AppError `machine.refused`. */
async function fetchFiles(files: MachineFiles, { flag, holders }: OutdatedFlag): Promise<FileContents> {
  const caKey = textOf(files.pki("ca.key"));
  if (caKey === undefined) throw new AppError("machine.refused", `the CA is external, so copy the files of ${flag}`);
  const hosts = holders.map(({ address }) => address);
  const crossSigned = await readCrossSigned(storeAccess(files, hosts));
  const signer = { cas: trustedCas(files), caKey, crossSigned, port: machinePorts.rollout };
  let reason = "";
  for (const holder of holders) {
    const answer = await askForFiles(signer, holder, [flag]);
    reason = `${holder.name}: ${typeof answer === "string" ? answer : "its copy has changed again"}`;
    if (typeof answer === "string") continue;
    const wanted = holder.files.filter(
      (file) => file.flag === flag && !(file.mayDiffer && digestOnDisk(file.path) !== ""),
    );
    const received = wanted.flatMap(({ path, digest }) => {
      const content = answer.contents?.get(path);
      return content !== undefined && digestOfFile(content) === digest ? [[path, content] as const] : [];
    });
    if (received.length === wanted.length) return new Map(received);
  }
  throw new AppError("machine.refused", `no control plane sends those of ${flag} (${reason})`);
}

/** With one control plane, a mistaken edit there is the majority's copy, although `reconfigure` would reject it. */
async function requireNoKeyLost(
  channel: RpcChannel,
  { files, settings: { cluster } }: { readonly files: MachineFiles; readonly settings: MachineSettings },
  incoming: Buffer | undefined,
): Promise<void> {
  const { problems } = await checkStoredObjects(incoming, storedObjects(channel), keyringTextOf(files));
  if (problems.length === 0) return;
  const own = findFlagFiles(cluster.extraArgs).find(({ flag }) => flag === encryptionFlag)?.content;
  const before = await checkStoredObjects(own, storedObjects(channel), keyringTextOf(files));
  if (problems.every((problem) => before.problems.includes(problem))) return;
  throw new AppError("machine.refused", `with their encryption configuration, ${problems.join("; ")}`);
}

function withEncryption(settings: MachineSettings, path: string): MachineSettings {
  const { extraArgs } = settings.cluster;
  const apiserver = { ...extraArgs?.["apiserver"], "encryption-provider-config": path };
  return { ...settings, cluster: { ...settings.cluster, extraArgs: { ...extraArgs, apiserver } } };
}
