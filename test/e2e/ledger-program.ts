// `ledger-program.ts KUBECONFIG NAMESPACE SERVER…`: the ledger for a cluster on other machines. It writes until
// SIGTERM, and then prints its verdict as JSON.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createNodeClock, createNodeHttpClient } from "@keelson/adapters";
import { must } from "@keelson/base";
import { ApiTransport, parseKubeconfig } from "@keelson/control";
import { Ledger, readChanges } from "@keelson/operator-chaos/internal";

const [kubeconfig = "", namespace = "", ...servers] = process.argv.slice(2);
const config = parseKubeconfig(readFileSync(kubeconfig, "utf8"), () => "");
const clock = createNodeClock();
const options = { http: createNodeHttpClient(), clock, headers: {}, timeoutMs: 60_000 };
const transports = servers.map(
  (_, first) =>
    new ApiTransport({ ...config, servers: [...servers.slice(first), ...servers.slice(0, first)] }, options),
);

const stopped = once(process, "SIGTERM");
const ledger = await Ledger.start({ transports, clock, namespace, seed: "1", thinkMs: 1_000 });
await stopped;
await ledger.stop();
const changes = await readChanges(must(transports[0], "a server is given"), { since: ledger.startRevision, namespace });
process.stdout.write(`${JSON.stringify(ledger.judge(changes))}\n`);
for (const transport of transports) transport.close();
