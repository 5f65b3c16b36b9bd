// This machine's log store. Every control plane has one, and each API server uses all of them.
import { mkdirSync, readFileSync } from "node:fs";
import { natsUserKeyOf } from "@keelson/adapters/nkey";
import { writeWhole } from "@keelson/adapters/whole-file";
import { type LogStoreAccess, logStoreConfig, logStoreSpec } from "@keelson/components";
import { disabledPartsOf } from "@keelson/lifecycle";
import type { ProcessSpec } from "@keelson/supervisor";
import type { MachineFiles } from "../files.ts";
import { machinePorts, ownAddress } from "../listeners.ts";
import { caFiles, machinePki, natsSeedFile } from "../pki/shared-keys.ts";
import { instanceOf, type MachineInput } from "./home.ts";

export function logStoreConfigFile({ layout }: MachineFiles): string {
  return layout.run("log-store.conf");
}

/** `others`: addresses of the other control-plane machines. */
export function writeLogStoreFiles({ files, settings }: MachineInput, others: readonly string[]): void {
  const { certFile, keyFile, caFile } = machinePki(files).tls("nats-server");
  const storeDir = files.layout.data("log-store");
  mkdirSync(storeDir, { recursive: true, mode: 0o700 });
  const config = logStoreConfig({
    address: addressOn(settings.address),
    monitorAddress: `${ownAddress(settings.address)}:${machinePorts.logStoreMonitor}`,
    storeDir,
    user: natsUserKeyOf(readFileSync(files.pki(natsSeedFile("apiserver")), "utf8")).publicKey,
    tls: { certificateFile: certFile, keyFile, caFile },
  });
  writeWhole(logStoreConfigFile(files), config);
  writeWhole(serversFile(files), others.map((host) => `${addressOn(host)}\n`).join(""));
}

export function logStore(input: MachineInput, binary: string): ProcessSpec {
  return logStoreSpec(instanceOf(input, "log-store", machinePorts.logStoreMonitor), {
    binary,
    configFile: logStoreConfigFile(input.files),
    address: addressOn(input.settings.address),
  });
}

export function logStoreAccess({ files, settings, natsServer }: MachineInput): LogStoreAccess | undefined {
  if (natsServer === undefined || disabledPartsOf(settings).includes("logs")) return undefined;
  return {
    servers: [addressOn(settings.address)],
    serversFile: serversFile(files),
    caFile: caFiles(files, "nats").certificateFile,
    seedFile: files.pki(natsSeedFile("apiserver")),
  };
}

function serversFile({ layout }: MachineFiles): string {
  return layout.run("log-stores");
}

function addressOn(host: string): string {
  return `${host}:${machinePorts.logStore}`;
}
