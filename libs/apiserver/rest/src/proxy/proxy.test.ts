// Tests parsing of proxy target names, that the API server does not proxy to itself, and link rewriting for any
// chunking of the page.
import { concatBytes, text, utf8 } from "@keelson/base";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { HtmlLinks, proxiedLink } from "./links.ts";
import { mayProxyTo, parseProxyName } from "./proxy-name.ts";

const prefix = "/api/v1/namespaces/default/pods/web/proxy";
const place = { prefix, serverHost: "10.1.0.7:80", clientHost: "localhost:8001" };

test("names say scheme and port", () => {
  expect(parseProxyName("web")).toEqual({ scheme: "", name: "web", port: "" });
  expect(parseProxyName("web:http")).toEqual({ scheme: "", name: "web", port: "http" });
  expect(parseProxyName("https:web:")).toEqual({ scheme: "https", name: "web", port: "" });
  expect(["ftp:web:1", ":80", "", "a:b:c:d"].map(parseProxyName)).toEqual([undefined, undefined, undefined, undefined]);
});

test("addresses that mean the server itself or its cloud are refused", () => {
  const refused = ["127.0.0.1", "169.254.169.254", "::1", "::", "0.0.0.0", "fe80::1", "224.0.0.1", "::ffff:127.0.0.1"];
  expect(refused.filter(mayProxyTo)).toEqual([]);
  const allowed = ["10.1.0.7", "192.168.0.1", "fd00::7", "172.30.0.11"];
  expect(allowed.filter(mayProxyTo)).toEqual(allowed);
});

test("another spelling of such an address is refused too", () => {
  const ipv6 = ["0::1", "0:0:0:0:0:0:0:1", "::0001", "0::", "::ffff:7f00:1", "0::FFFF:a9fe:a9fe", "::1%lo", "FE80::1"];
  const ipv4 = ["2130706433", "0x7f.1", "0x7F000001", "0177.0.0.1", "127.1", "127.0.0.1.", "0"];
  expect([...ipv6, ...ipv4].filter(mayProxyTo)).toEqual([]);
  const allowed = ["FD00:0::7", "::ffff:10.1.0.7", "fe8::1", "node-1", "ip-10-0-0-1.ec2.internal"];
  expect(allowed.filter(mayProxyTo)).toEqual(allowed);
});

test.each([
  ["/page?a=1#b", `${prefix}/page?a=1#b`],
  ["http://10.1.0.7:80/page", `${prefix}/page`],
  ["//localhost:8001/page", `//localhost:8001${prefix}/page`],
  [`${prefix}/page`, `${prefix}/page`],
  ["page", "page"],
  ["http://elsewhere/page", "http://elsewhere/page"],
  ["#top", "#top"],
])("link %s", (link, wanted) => {
  expect(proxiedLink(link, place)).toBe(wanted);
});

test("a page is rewritten the same in any pieces, and its other bytes are not touched", async () => {
  const page = `<html><a class=x href="/a">ä &lt; /b</a><img src='/c'><form action=/d><p title="/e">/f</p> 1 < 2 <b`;
  const wanted = page
    .replace('"/a"', `"${prefix}/a"`)
    .replace("'/c'", `'${prefix}/c'`)
    .replace("=/d>", `=${prefix}/d>`);
  const bytes = concatBytes([utf8(page), new Uint8Array([0xff, 0xfe])]);
  await fc.assert(
    fc.property(fc.array(fc.nat(40), { maxLength: 10 }), (cuts) => {
      const links = new HtmlLinks(place);
      const out: Uint8Array[] = [];
      let at = 0;
      for (const cut of [...cuts, bytes.length]) {
        out.push(links.push(bytes.subarray(at, at + cut)));
        at = Math.min(bytes.length, at + cut);
      }
      const whole = concatBytes([...out, links.end()]);
      expect(text(whole.subarray(0, -2))).toBe(wanted);
      expect([...whole.subarray(-2)]).toEqual([0xff, 0xfe]);
    }),
  );
});
