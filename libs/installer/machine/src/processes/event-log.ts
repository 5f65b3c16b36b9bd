// This machine's NATS server. It needs the address of one running server to find all the others.
import { readFileSync } from "node:fs";
import { natsUserKeyOf } from "@keelson/adapters/nkey";
import { writeWhole } from "@keelson/adapters/whole-file";
import { natsConfig, natsSpec } from "@keelson/components";
import type { ProcessSpec } from "@keelson/supervisor";
import type { MachineFiles } from "../files.ts";
import { machinePorts, ownAddress } from "../listeners.ts";
import { machinePki, natsSeedFile, natsUsers } from "../pki/shared-keys.ts";
import { instanceOf, type MachineInput } from "./home.ts";

export function natsConfigFile({ layout }: MachineFiles): string {
  return layout.run("nats.conf");
}

/** `others`: addresses of the other control-plane machines. */
export function writeNatsConfig({ files, settings }: MachineInput, others: readonly string[]): void {
  const { address, name } = settings;
  const { certFile, keyFile, caFile } = machinePki(files).tls("nats-server");
  const keyOf = (user: (typeof natsUsers)[number]): string =>
    natsUserKeyOf(readFileSync(files.pki(natsSeedFile(user)), "utf8")).publicKey;
  const text = natsConfig({
    serverName: name,
    host: ownAddress(address),
    clientPort: machinePorts.natsClient,
    monitorHost: ownAddress(address),
    monitorPort: machinePorts.natsMonitor,
    cluster: { host: address, routePort: machinePorts.natsRoute, others },
    storeDir: undefined,
    users: Object.fromEntries(natsUsers.map((user) => [user, keyOf(user)])) as Parameters<
      typeof natsConfig
    >[0]["users"],
    tls: { certificateFile: certFile, keyFile, caFile },
  });
  writeWhole(natsConfigFile(files), text);
}

export function eventLogServer(input: MachineInput, binary: string): ProcessSpec {
  return natsSpec(instanceOf(input, "nats", machinePorts.natsMonitor), {
    binary,
    configFile: natsConfigFile(input.files),
    address: `${ownAddress(input.settings.address)}:${machinePorts.natsClient}`,
    hasJetStream: false,
  });
}
