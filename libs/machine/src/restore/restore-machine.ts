// The store of a cluster on several machines begins anew on one of them: with a backup, or with what this machine has when the
// others are lost for good. The other control-plane machines join again afterwards; workers stay.
import { randomBytes } from "node:crypto";
import { existsSync, renameSync, rmSync } from "node:fs";
import { AppError } from "@keelson/base";
import type { MemberToRestore } from "@keelson/local";
import { apiServersFile } from "../agent/follow-api-servers.ts";
import { peerAddressesFile } from "../agent/neighbours.ts";
import { newJoinToken } from "../api/join-token.ts";
import { newCertificateKey } from "../api/shared-secrets.ts";
import type { MachineFiles } from "../files.ts";
import { startService, stopService } from "../host/service.ts";
import { initPhases, type InitRequest, type JoinLines, joinLines, untilApiAnswers } from "../init/init-cluster.ts";
import { storeAccess } from "../join/join-cluster.ts";
import { otherHosts } from "../leave/leave-cluster.ts";
import { peerUrl } from "../processes/store.ts";
import { loadSettings, type MachineSettings, saveSettings } from "../settings/machine-settings.ts";
import { isThere } from "../store/membership.ts";

const tokenTtlMs = 24 * 60 * 60 * 1_000;
/** What machines that join need to find, and what a backup has of another time. */
const phasesAfter = ["upload-config", "upload-certs", "bootstrap-token", "mark-control-plane"];

export type Restored = {
  readonly join: JoinLines;
  /** What the store held before; empty where it was used. */
  readonly before: string;
};

/**
 * `restore` makes the member's directory from the backup. Nothing is stopped before that is done. Throws AppError
 * `machine.not-alone` while other machines hold the cluster as it is: there would be two.
 */
export async function restoreMachine(
  files: MachineFiles,
  restore: (member: MemberToRestore) => Promise<void>,
): Promise<Restored> {
  const settings = leaderSettings(files);
  await requireAlone(files, settings);
  const token = `keelson-${randomBytes(6).toString("hex")}`;
  const current = files.layout.data("store");
  const [fresh, before] = [`${current}.${token}`, `${current}.before-${token}`];
  const url = peerUrl(settings.address);
  try {
    const initialCluster = [{ name: settings.name, peerUrls: [url] }];
    await restore({ name: settings.name, dataDir: fresh, peerUrl: url, initialCluster, token });
  } catch (error) {
    rmSync(fresh, { recursive: true, force: true });
    throw error;
  }
  await stopService(files);
  if (existsSync(current)) renameSync(current, before);
  renameSync(fresh, current);
  return {
    join: await begin(files, alone({ ...settings, cluster: { ...settings.cluster, storeToken: token } })),
    before,
  };
}

/** The other members are lost: this one goes on with what it has. Throws AppError `store.not-alone` where one still answers. */
export async function goOnAlone(files: MachineFiles): Promise<Restored> {
  const settings = leaderSettings(files);
  await stopService(files);
  const forced = { ...settings.extraArgs, store: { ...settings.extraArgs?.["store"], "force-new-cluster": "true" } };
  saveSettings(files.settings, { ...settings, extraArgs: forced });
  try {
    startService(files);
    await untilApiAnswers(files);
  } finally {
    // Only for this one start: the next one is ordinary.
    saveSettings(files.settings, alone(settings));
  }
  return { join: await begin(files, alone(settings)), before: "" };
}

async function requireAlone(files: MachineFiles, settings: MachineSettings): Promise<void> {
  const others = otherHosts(files, settings);
  const answers = await Promise.all(
    others.map(async (host) => ((await isThere(storeAccess(files, [host]))) ? [host] : [])),
  );
  const [first] = answers.flat();
  if (first === undefined) return;
  throw new AppError(
    "machine.not-alone",
    `the store at ${first} goes on with the cluster as it is; there first: keelson reset`,
  );
}

function leaderSettings(files: MachineFiles): MachineSettings {
  const settings = loadSettings(files.settings);
  if (settings.role === "control-plane") return settings;
  throw new AppError("machine.not-control-plane", "a worker has no store: do this on a control-plane machine");
}

function alone(settings: MachineSettings): MachineSettings {
  const { name, address, apiPort } = settings;
  return {
    ...settings,
    apiServers: [`${address}:${apiPort}`],
    store: { initialCluster: `${name}=${peerUrl(address)}`, state: "new" },
  };
}

async function begin(files: MachineFiles, settings: MachineSettings): Promise<JoinLines> {
  saveSettings(files.settings, settings);
  for (const path of [apiServersFile(files), peerAddressesFile(files)]) rmSync(path, { force: true });
  await stopService(files);
  startService(files);
  await untilApiAnswers(files);
  const [token, certificateKey] = [newJoinToken(), newCertificateKey()];
  const request: InitRequest = {
    files,
    settings,
    token,
    tokenTtlMs,
    certificateKey,
    ignored: [],
    say: () => undefined,
  };
  for (const phase of initPhases) if (phasesAfter.includes(phase.name)) await phase.run(request);
  return joinLines(files, settings, token, certificateKey);
}
