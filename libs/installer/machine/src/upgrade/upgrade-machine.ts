// `keelson upgrade` and `keelson reconfigure` on a real machine. The decisions are in `@keelson/lifecycle`.
import { rmSync } from "node:fs";
import { productVersion } from "@keelson/adapters/node";
import { AppError } from "@keelson/base";
import { isEarlierVersion, type MachineSettings, reconfigure, upgrade } from "@keelson/lifecycle";
import { textOf } from "@keelson/pki";
import type { MachineFiles } from "../files.ts";
import { type FileContents, filesOfNewFlags, type FlagFile, readFrom } from "../flag-files/find-files.ts";
import { installFiles, putBackFiles } from "../flag-files/install-files.ts";
import { lifecyclePorts } from "../lifecycle/lifecycle-ports.ts";
import { otherControlPlanes } from "../lifecycle/machine-facts.ts";
import { caFiles, trustedCas } from "../pki/shared-keys.ts";
import { currentRelease, ownRelease } from "../releases/selection.ts";
import { fetchClusterFiles } from "../rollout/fetch-files.ts";
import { requireNoJob } from "../rollout/job.ts";
import { removeUnusedReleases } from "../rollout/unpack-package.ts";
import { loadSettings } from "../settings/machine-settings.ts";
import { storeAccess } from "../store/store-access.ts";
import { checkUpgrade } from "./check-upgrade.ts";

export type Say = (text: string) => void;

/**
 * Restarts this machine with the release that is installed, in place of one that a rollout has brought. Throws AppError
 * `machine.not-now` with the obstacle, `rollout.downgrade`, or those of `checkUpgrade`.
 */
export async function upgradeMachine(files: MachineFiles, say: Say, { allowsDowngrade = false } = {}): Promise<void> {
  requireNoJob(files);
  const [installed, current] = [ownRelease(files), currentRelease(files)];
  const replaces = installed.digest !== current.digest;
  if (replaces && isEarlierVersion(installed.version, current.version) && !allowsDowngrade) {
    const text = `this machine has ${current.version} from keelson upgrade --all, and only ${installed.version} is installed`;
    throw new AppError("rollout.downgrade", `${text}: install the new release, or go back with --allow-downgrade`);
  }
  await checkUpgrade(files);
  await upgrade(lifecyclePorts(files, { say }), replaces ? installed : undefined);
  if (replaces) await removeUnusedReleases(files);
  say(`this machine runs version ${productVersion}; go on with the next one`);
}

export type Reconfiguration = {
  readonly change: (settings: MachineSettings) => MachineSettings;
  /** Names of preflight checks whose errors do not count. */
  readonly ignored: readonly string[];
  /** Gets the files of the flags that change, as they will be. It rejects the command by throwing an AppError. */
  readonly checkFiles?: (named: readonly FlagFile[]) => Promise<void>;
};

export async function reconfigureMachine(
  files: MachineFiles,
  { change, ignored, checkFiles }: Reconfiguration,
  say: Say,
): Promise<void> {
  requireNoJob(files);
  const journal = files.layout.data("replaced-by-reconfigure.json");
  let brought: FileContents = new Map();
  const ports = lifecyclePorts(files, {
    say,
    ignored,
    incomingFiles: async (wanted) => {
      const settings = loadSettings(files.settings);
      const access = () => ({
        store: storeAccess(files, [settings.address, ...otherControlPlanes(files, settings)]),
        clusterCas: trustedCas(files),
        caKey: textOf(caFiles(files, "cluster").keyFile),
      });
      // An interrupted command may have saved its settings without the files. Only then is its journal still needed.
      const { operation } = settings;
      if (operation === undefined) rmSync(journal, { force: true });
      const present = operation?.previous ?? settings;
      brought = await fetchClusterFiles({ wanted, present, access, ignored, say });
      await checkFiles?.(filesOfNewFlags(wanted, present, readFrom(brought)));
      return brought;
    },
    installFiles: () => installFiles(brought, journal).forEach((line) => say(line)),
    putBackFiles: () => putBackFiles(journal),
  });
  await reconfigure(ports, change);
}
