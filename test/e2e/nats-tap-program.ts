// `nats-tap-program.ts FILE`: runs on a control plane until SIGTERM, and appends every message of its NATS server to FILE.
import { once } from "node:events";
import { appendFileSync, readFileSync } from "node:fs";
import { connect, nkeyAuthenticator } from "nats";

const [file = ""] = process.argv.slice(2);
const stopped = once(process, "SIGTERM");
const connection = await connect({
  servers: "127.0.0.1:10242",
  tls: { caFile: "/etc/kubernetes/pki/nats/ca.crt" },
  authenticator: nkeyAuthenticator(Buffer.from(readFileSync("/etc/kubernetes/pki/nats/admin.seed", "utf8").trim())),
  // The server restarts with its machine.
  maxReconnectAttempts: -1,
  reconnectTimeWait: 100,
  ignoreClusterUpdates: true,
});
connection.subscribe(">", {
  callback: (_, { subject, data }) => appendFileSync(file, Buffer.concat([Buffer.from(`\n${subject}\n`), data])),
});
await stopped;
await connection.close();
