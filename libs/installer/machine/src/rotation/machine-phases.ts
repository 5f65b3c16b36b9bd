// What each phase of a CA rotation does on a control-plane machine and on a worker. Every phase can be repeated.
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { natsUserKeyOf } from "@keelson/adapters/nkey";
import { writeWhole } from "@keelson/adapters/whole-file";
import { must } from "@keelson/base";
import { type Restartable, restartServers } from "@keelson/components";
import type { ApiClient } from "@keelson/control";
import {
  applyRotationPhase,
  bundleOf,
  certificatesIn,
  type NextKeys,
  requireRotatable,
  type RotationPhase,
  settleMs,
  textOf,
} from "@keelson/pki";
import { withScheduleStore } from "../backup/schedule-store.ts";
import type { MachineFiles } from "../files.ts";
import { machinePki, natsSeedFile, natsUsers } from "../pki/shared-keys.ts";
import { natsConfigFile } from "../processes/event-log.ts";
import { logStoreConfigFile } from "../processes/log-store.ts";
import { sealSettingsAgain } from "../problems/notification-settings.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";
import { machineCertificates } from "./all-certificates.ts";
import { openNextKeys, withOwnMember } from "./key-exchange.ts";
import { reissueWorkerCertificates } from "./reissue-worker.ts";
import type { OwnState, Rotation } from "./shared-state.ts";
import { publishTrust, writeWorkerTrust } from "./trust.ts";

export type RotatingMachine = {
  readonly files: MachineFiles;
  readonly settings: () => MachineSettings;
  readonly supervisor: Restartable;
};

type PhaseInput = {
  readonly machine: RotatingMachine;
  readonly rotation: Rotation;
  readonly own: OwnState;
  readonly client: ApiClient;
  readonly signal: AbortSignal;
};

export async function runControlPlanePhase(phase: RotationPhase, input: PhaseInput): Promise<void> {
  const { machine, rotation, own, client, signal } = input;
  const { files, settings } = machine;
  const target = { pki: machinePki(files), certificates: () => machineCertificates(files, settings()) };
  if (phase === "prepare") return requireRotatable(target);
  const keys = await withOwnMember(files, (channel) =>
    openNextKeys(channel, rotation, { machine: settings().name, own }),
  );
  if (phase === "restart") {
    const seed = must(keys.natsSeeds["system"], "a rotation has a new seed for each NATS user");
    await withScheduleStore(files, settings().address, (store) => store.sealAgain(seed));
    await withOwnMember(files, (channel) => sealSettingsAgain(files, channel, seed));
    replaceNatsSeeds(files, keys);
    return restartServers(machine.supervisor, signal);
  }
  if (!(await applyRotationPhase(phase, target, { keys, nowMs: Date.now() }))) return;
  await publishTrust(client, readFileSync(files.pki("ca.crt"), "utf8"));
  await sleep(settleMs(phase), undefined, { signal });
}

export async function runWorkerPhase(phase: RotationPhase, input: PhaseInput): Promise<void> {
  const { machine, rotation, client, signal } = input;
  const { files } = machine;
  const newCa = (): string => must(rotation.newCa, "the new CA exists after the first phase");
  switch (phase) {
    case "trust":
      writeWorkerTrust(files, bundleOf([...certificatesIn(readFileSync(files.pki("ca.crt"), "utf8")), newCa()]));
      break;
    case "reissue":
      await reissueWorkerCertificates(client, files, newCa());
      break;
    case "drop":
      writeWorkerTrust(files, bundleOf([newCa()]));
      break;
    case "restart":
      return restartServers(machine.supervisor, signal);
    case "prepare":
    case "sign":
    case "retire-token-key":
    case "done":
      return;
  }
  await sleep(settleMs(phase), undefined, { signal });
}

/**
 * A machine's event log server has only local clients, so each machine can change its seeds alone. Until all have, an API
 * server reaches only some of the log stores.
 */
function replaceNatsSeeds(files: MachineFiles, { natsSeeds }: NextKeys): void {
  for (const user of natsUsers) {
    const file = files.pki(natsSeedFile(user));
    const seed = must(natsSeeds[user], "a rotation has a new seed for each NATS user");
    const oldKey = natsUserKeyOf(readFileSync(file, "utf8")).publicKey;
    for (const configFile of [natsConfigFile(files), logStoreConfigFile(files)]) {
      const config = textOf(configFile);
      if (config !== undefined) writeWhole(configFile, config.replace(oldKey, natsUserKeyOf(seed).publicKey));
    }
    writeWhole(file, `${seed}\n`);
  }
}
