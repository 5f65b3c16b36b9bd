// Proves that flags become a configuration, and that upstream servers are parsed in all usual forms.
import { expect, test } from "vitest";
import { parseDnsConfig } from "./config.ts";
import { readResolvConf } from "./servers.ts";

test.each([
  ["none", undefined],
  ["/etc/resolv.conf", { file: "/etc/resolv.conf" }],
  [
    "192.0.2.1,192.0.2.2:5353",
    {
      servers: [
        { address: "192.0.2.1", port: 53 },
        { address: "192.0.2.2", port: 5353 },
      ],
    },
  ],
  ["[2001:db8::1]:54", { servers: [{ address: "2001:db8::1", port: 54 }] }],
  ["2001:db8::1", { servers: [{ address: "2001:db8::1", port: 53 }] }],
])("--forward=%s", (text, forward) => {
  const parsed = parseDnsConfig([`--forward=${text}`, "--cluster-domain=Cluster.Local."], { KUBECONFIG: "/k" });
  expect(parsed).toMatchObject({ ok: true, config: { clusterDomain: "cluster.local", forward } });
});

test("all problems are told at once", () => {
  const parsed = parseDnsConfig(["--forward=dns.example", "--cluster-dns=x", "--cluster-domain=a..b"], {});
  expect(parsed.ok === false && parsed.problems).toHaveLength(4);
});

test("a resolv.conf with comments, CRLF and scoped addresses", () => {
  const text =
    "# made by hand\r\nsearch a.b\r\nnameserver 192.0.2.1\r\n nameserver\tfe80::1%eth0\nnameserver 2001:db8::1\n";
  expect(readResolvConf(text).map(({ address }) => address)).toEqual(["192.0.2.1", "2001:db8::1"]);
});
