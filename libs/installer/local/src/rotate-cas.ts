// CA rotation on demand for a local cluster, running or not. All files are in one directory, so the phases simply follow each
// other; pki/rotation.json holds the new keys and the last completed phase until the end.
import { rmSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { writeWhole } from "@keelson/adapters/whole-file";
import { createNatsUserKey } from "@keelson/adapters/nkey";
import { AppError } from "@keelson/base";
import { natsUserClasses, type Restartable, restartServers } from "@keelson/components";
import {
  applyRotationPhase,
  createNextKeys,
  dataDirLayout,
  type NextKeys,
  phaseDescriptions,
  pkiFiles,
  requireRotatable,
  type RotationOptions,
  type RotationPhase,
  rotationPhases,
  settleMs,
  textOf,
  tokenGraceNotice,
} from "@keelson/pki";
import { askControl, type Layout, layoutOf, type ProcessState } from "@keelson/supervisor";
import { certificatesOf } from "./certificates.ts";
import { type ClusterIdentity, loadIdentity } from "./cluster-file.ts";
import { writeNatsConfigs } from "./write-nats-configs.ts";

type Progress = { readonly keys: NextKeys; readonly completed: RotationPhase; readonly signingSinceMs?: number };

/** Starts a rotation, or continues the one that is unfinished. */
export async function rotateLocalCas(dataDir: string, { tokenGraceMs, say }: RotationOptions): Promise<void> {
  const layout = layoutOf(dataDir);
  const identity = loadIdentity(layout.clusterFile);
  const pki = pkiFiles(dataDirLayout, layout.pki);
  const target = { pki, certificates: () => certificatesOf(identity, layout) };
  requireRotatable(target);
  const supervisor = await runningSupervisor(layout);
  const save = (progress: Progress): Progress => {
    writeWhole(pki.rotationFile, JSON.stringify(progress));
    return progress;
  };
  const stored = textOf(pki.rotationFile);
  if (stored !== undefined) say("continuing the unfinished rotation");
  const seeds = Object.fromEntries(["system", ...natsUserClasses].map((user) => [user, createNatsUserKey().seed]));
  let progress =
    stored === undefined
      ? save({ keys: await createNextKeys(pki, seeds, Date.now()), completed: "prepare" })
      : (JSON.parse(stored) as Progress);
  const { keys } = progress;
  for (const phase of rotationPhases.slice(rotationPhases.indexOf(progress.completed) + 1)) {
    if (phase === "reissue") continue; // the nodes' certificates are among the control plane's
    const untilMs = Math.min(progress.signingSinceMs ?? 0, Date.now()) + tokenGraceMs;
    const hasPods = supervisor !== undefined && !identity.options.storeOnly;
    if (phase === "retire-token-key" && hasPods && Date.now() < untilMs) {
      say(tokenGraceNotice(untilMs));
      while (Date.now() < untilMs) await sleep(1_000);
    }
    say(`[${phase}] ${phaseDescriptions[phase]}`);
    const hasChanged = await applyRotationPhase(phase, target, { keys, nowMs: Date.now() });
    if (phase === "restart") replaceNatsSeeds(identity, layout, keys);
    if (supervisor !== undefined && phase === "restart") await restartServers(supervisor);
    if (supervisor !== undefined && hasChanged) await sleep(settleMs(phase));
    progress = save({ ...progress, completed: phase, ...(phase === "sign" ? { signingSinceMs: Date.now() } : {}) });
  }
  rmSync(pki.rotationFile);
}

async function runningSupervisor({ controlSocket }: Layout): Promise<Restartable | undefined> {
  const supervisor: Restartable = {
    states: () => askControl(controlSocket, "GET", "/processes") as Promise<readonly ProcessState[]>,
    restart: (name) => askControl(controlSocket, "POST", `/restart/${name}`),
  };
  try {
    await supervisor.states();
    return supervisor;
  } catch (error) {
    if (error instanceof AppError && error.code === "control.not-running") return undefined;
    throw error;
  }
}

function replaceNatsSeeds(identity: ClusterIdentity, layout: Layout, { natsSeeds }: NextKeys): void {
  if (identity.options.storeOnly) return;
  for (const [user, seed] of Object.entries(natsSeeds)) writeWhole(layout.pki(`nats-${user}.seed`), `${seed}\n`);
  writeNatsConfigs(identity, layout, (index) => layout.run(`nats-${index}.conf`));
}
