// `npm run parity -- gateway`: sends generated requests to the JSON gateways of etcd and of the store, and compares the answers.
import { explainBy } from "../differences.ts";
import { Server } from "../servers.ts";
import { answerOf } from "./answers.ts";
import { gatewayDifferences } from "./differences.ts";
import { gatewayRequests } from "./requests.ts";

export type GatewayTotals = { equal: number; known: number; readonly different: string[] };

export async function compareGateways(portBase: number): Promise<GatewayTotals> {
  await using stops = new AsyncDisposableStack();
  const start = async (kind: "etcd" | "keelson"): Promise<Server> =>
    stops.adopt(await Server.start(kind, { members: 1, portBase }), (server) => server.stop());
  const [etcd, store] = [await start("etcd"), await start("keelson")];
  const totals: GatewayTotals = { equal: 0, known: 0, different: [] };
  for (const request of gatewayRequests(etcd.version)) {
    const [theirs, ours] = await Promise.all([answerOf(etcd.url, request), answerOf(store.url, request)]);
    if (theirs === ours) totals.equal++;
    else if (explainBy(gatewayDifferences, { name: request.name, etcd: theirs, keelson: ours, version: etcd.version }))
      totals.known++;
    else totals.different.push(`${request.name}\n  etcd:    ${theirs}\n  keelson: ${ours}`);
  }
  return totals;
}

export async function printGateways(): Promise<number> {
  const { equal, known, different } = await compareGateways(30_800);
  const summary = `${equal} requests equal, ${known} known differences, ${different.length} different`;
  process.stdout.write(`${[...different, summary].join("\n")}\n`);
  return different.length === 0 ? 0 : 1;
}
