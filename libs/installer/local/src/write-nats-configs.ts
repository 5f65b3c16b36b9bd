// Writes a local cluster's NATS files: one configuration per server and one seed file per NATS user. Existing seeds are
// kept, so that services and servers restarted at different times agree.
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import type { Layout } from "@keelson/supervisor";
import { logStoreConfig, natsConfig, natsUserClasses } from "@keelson/components";
import type { ClusterIdentity } from "./cluster-file.ts";
import { ports } from "./layout.ts";
import { createNatsUserKey, natsUserKeyOf } from "@keelson/adapters/nkey";
import { writeWhole } from "@keelson/adapters/whole-file";
import { logStoreConfigFile } from "./profile/log-store.ts";

/** Writes `configFile(1)` … for every server, and `nats-<user>.seed` beside the certificates. */
export function writeNatsConfigs(
  identity: ClusterIdentity,
  layout: Layout,
  configFile: (index: number) => string,
): void {
  const { options } = identity;
  const [system, ...classes] = (["system", ...natsUserClasses] as const).map((user) =>
    publicKeyOf(layout.pki(`nats-${user}.seed`)),
  );
  const users = {
    system: system ?? "",
    ...Object.fromEntries(natsUserClasses.map((user, i) => [user, classes[i] ?? ""])),
  };
  const routePorts = Array.from({ length: options.natsServers }, (_, i) => ports.natsRoute(options, i + 1));
  const tls = {
    certificateFile: layout.pki("nats-server.crt"),
    keyFile: layout.pki("nats-server.key"),
    caFile: layout.pki("nats-ca.crt"),
  };
  const logStore = logStoreConfig({
    address: `127.0.0.1:${ports.logStore(options)}`,
    monitorAddress: `127.0.0.1:${ports.logStoreMonitor(options)}`,
    storeDir: layout.data("log-store-1"),
    user: publicKeyOf(layout.pki("nats-apiserver.seed")),
    tls,
  });
  writeWhole(logStoreConfigFile(layout), logStore);
  for (let index = 1; index <= options.natsServers; index++) {
    const config = natsConfig({
      serverName: `nats-${index}`,
      host: "127.0.0.1",
      clientPort: ports.natsClient(options, index),
      monitorPort: ports.natsMonitor(options, index),
      cluster: options.natsServers === 1 ? undefined : { routePort: ports.natsRoute(options, index), routePorts },
      storeDir: layout.data(`nats-${index}`),
      users: users as Parameters<typeof natsConfig>[0]["users"],
      tls,
    });
    mkdirSync(layout.data(`nats-${index}`), { recursive: true, mode: 0o700 });
    writeWhole(configFile(index), config);
  }
}

function publicKeyOf(seedFile: string): string {
  if (existsSync(seedFile)) return natsUserKeyOf(readFileSync(seedFile, "utf8")).publicKey;
  const { seed, publicKey } = createNatsUserKey();
  writeWhole(seedFile, `${seed}\n`);
  return publicKey;
}
