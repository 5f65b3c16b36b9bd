// Proves that exactly the open connections with a lost pod are found, whatever else conntrack prints.
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { lostConnectionsIn } from "./lost-connections.ts";

const nodes = new Map([["lost", { podCidrs: ["10.0.1.0/24", "fd00:1::/64"], addresses: [], endpoints: [] }]]);
const lostPods = ["10.0.1.0", "10.0.1.255", "fd00:1::9"];
const openStates = ["ESTABLISHED", "FIN_WAIT", "CLOSE_WAIT"];
const address = fc.constantFrom(...lostPods, "10.0.0.255", "10.0.2.0", "fd00:2::9", "::10.0.1.5");
const entry = fc.record({
  state: fc.constantFrom(...openStates, "SYN_SENT", "TIME_WAIT", "CLOSE"),
  client: address,
  dialed: address,
  server: address,
  between: fc.constantFrom("", "packets=3 bytes=180 ", "[UNREPLIED] "),
  noise: fc.string(),
});

test("each connection is found once, with the side that survives", async () => {
  const property = fc.property(fc.array(entry), (entries) => {
    const lines = entries.map(
      ({ state, client, dialed, server, between, noise }, i) =>
        `tcp      6 300 ${state} src=${client} dst=${dialed} sport=${i} dport=80 ${between}src=${server} dst=${client} sport=8080 dport=${i} mark=0\n${noise}`,
    );
    const expected = entries.flatMap(({ state, client, server }, i) => {
      if (!openStates.includes(state)) return [];
      if (lostPods.includes(server)) return `client ${i} 80`;
      return lostPods.includes(client) ? `server 8080 ${i}` : [];
    });
    const survivors = [...lostConnectionsIn(lines.join("\n"), nodes)].map(([, { survivor }]) => survivor);
    expect(survivors.map(({ role, own, peer }) => `${role} ${own.port} ${peer.port}`)).toEqual(expected);
  });
  await fc.assert(property, { seed: 1 });
});
