// This machine's server of the event log. Servers find each other: each needs to know some that are there.
import { readFileSync } from "node:fs";
import { natsConfig, natsEnvironment } from "@keelson/components";
import { natsUserKeyOf } from "@keelson/adapters/nkey";
import type { ProcessSpec } from "@keelson/supervisor";
import { writeWhole } from "@keelson/adapters/whole-file";
import { natsSeedFile, natsUsers } from "../pki/authorities.ts";
import { machinePorts, ownAddress } from "../ports.ts";
import type { MachineInput } from "./home.ts";

function configFile({ files }: MachineInput): string {
  return files.layout.run("nats.conf");
}

/** `others`: addresses of further control-plane machines. */
export function writeNatsConfig(input: MachineInput, others: readonly string[]): void {
  const { files, settings } = input;
  const { address, name } = settings;
  const { pki } = files;
  const keyOf = (user: (typeof natsUsers)[number]): string =>
    natsUserKeyOf(readFileSync(pki(natsSeedFile(user)), "utf8")).publicKey;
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
    tls: { certificateFile: pki("nats/server.crt"), keyFile: pki("nats/server.key"), caFile: pki("nats/ca.crt") },
  });
  writeWhole(configFile(input), text);
}

export function eventLogServer(input: MachineInput, natsServer: string): ProcessSpec {
  const { files, settings } = input;
  const host = ownAddress(settings.address);
  return {
    name: "nats",
    kind: "nats",
    stage: 0,
    command: natsServer,
    args: ["-c", configFile(input)],
    env: { KEELSON_DATA_DIR: files.layout.dataDir, ...natsEnvironment },
    address: `${host}:${machinePorts.natsClient}`,
    logFile: files.layout.log("nats"),
    probe: { kind: "http", host, port: machinePorts.natsMonitor, path: "/healthz" },
    metricsPort: undefined,
  };
}
