// The guests' network: a bridge in a network namespace with no way out, and a server from which guests download files.
import { once } from "node:events";
import { createReadStream, existsSync } from "node:fs";
import { createServer } from "node:http";
import { mustRun } from "./command.ts";

const bridge = "guests";
/** The host's address on the bridge. To the guests it is the router and a client outside the cluster. */
export const hostAddress = "10.0.2.1";
export const loadBalancerPool = "10.0.2.200-10.0.2.209";

export const guestLinks = {
  server: { address: "10.0.2.11", mac: "52:54:00:00:02:11" },
  second: { address: "10.0.2.12", mac: "52:54:00:00:02:12" },
} as const;

export type GuestName = keyof typeof guestLinks;

/** Creates the bridge, and a tap device named after each guest, unless an earlier run kept them. */
export async function createBridge(): Promise<void> {
  const ip = (words: string): Promise<string> => mustRun("ip", words.split(" "));
  if ((await ip("-brief link")).includes(bridge)) return;
  await ip(`link add ${bridge} up type bridge`);
  await ip(`address add ${hostAddress}/24 dev ${bridge}`);
  for (const name of Object.keys(guestLinks)) {
    await ip(`tuntap add ${name} mode tap`);
    await ip(`link set ${name} master ${bridge} up`);
  }
}

/** Serves one file while `download` runs. Plain HTTP, because an emulated guest decrypts slowly. */
export async function whileServing(file: string, download: (url: string) => Promise<unknown>): Promise<void> {
  if (!existsSync(file)) throw new Error(`${file} does not exist`);
  const server = createServer((_, response) => createReadStream(file).pipe(response));
  await once(server.listen(0, hostAddress), "listening");
  try {
    const { port } = server.address() as { readonly port: number };
    await download(`http://${hostAddress}:${port}/`);
  } finally {
    server.close();
  }
}
