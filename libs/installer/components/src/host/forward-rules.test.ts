// Proves where the jump to the accept rules goes in a FORWARD chain. test/e2e/host-firewall.test.ts sends packets through them.
import { expect, test } from "vitest";
import { planForwarding } from "./forward-rules.ts";

const rules = { chain: "K", matches: ["-s 10.244.0.0/16"] };
const accept = "-A K -s 10.244.0.0/16 -j ACCEPT";
const reject = "-A FORWARD -j REJECT --reject-with icmp-host-prohibited";

test.each<[string, readonly string[], readonly string[]]>([
  ["no firewall", ["-P FORWARD ACCEPT"], []],
  ["Docker", ["-P FORWARD DROP", "-A FORWARD -j DOCKER-USER"], ["-N K", accept, "-A FORWARD -j K"]],
  [
    "ufw",
    ["-A FORWARD -j ufw-before-forward", "-A FORWARD -j ufw-after-logging-forward"],
    ["-N K", accept, "-I FORWARD 2 -j K"],
  ],
  [
    "a final reject after an administrator's drop",
    ["-A FORWARD -d 10.1.0.0/16 -j DROP", reject],
    ["-N K", accept, "-I FORWARD 2 -j K"],
  ],
  ["all in place", ["-N K", "-A FORWARD -j K", reject, accept], []],
  [
    "a reject that came before the jump",
    ["-N K", reject, "-A FORWARD -j K", accept],
    ["-D FORWARD -j K", "-I FORWARD 1 -j K"],
  ],
  ["another pod range", ["-N K", "-A FORWARD -j K", "-A K -s 10.9.0.0/16 -j ACCEPT"], ["-F K", accept]],
])("%s", (_, listing, expected) => {
  expect(planForwarding(listing.join("\n"), rules)).toEqual(expected);
});
