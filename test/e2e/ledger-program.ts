// `ledger-program.ts KUBECONFIG NAMESPACE SERVER…`: the ledger for a cluster on other machines. It writes until
// SIGTERM, and then prints its verdict as JSON.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createNodeClock, createNodeHttpClient } from "@keelson/adapters";
import { must } from "@keelson/base";
import { ApiTransport, parseKubeconfig } from "@keelson/control";
import { Ledger, type LedgerFinding, type LedgerVerdict, readChanges } from "@keelson/operator-chaos";

/** A finding about one request has that request's wall times. */
export type TimedVerdict = Omit<LedgerVerdict, "findings"> & {
  readonly findings: readonly (LedgerFinding & { readonly request?: { sentAtMs: number; endedAtMs: number } })[];
};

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
const verdict = ledger.judge(changes);
const originMs = clock.wallMs() - clock.monoMs();
const findings = verdict.findings.map((finding) => {
  const request = ledger.requests.find(({ id }) => finding.message.includes(`(${id})`));
  if (request === undefined) return finding;
  return { ...finding, request: { sentAtMs: originMs + request.sentMs, endedAtMs: originMs + request.endedMs } };
});
process.stdout.write(`${JSON.stringify({ ...verdict, findings } satisfies TimedVerdict)}\n`);
for (const transport of transports) transport.close();
