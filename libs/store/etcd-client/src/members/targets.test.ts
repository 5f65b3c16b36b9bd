// Proves how endpoints resolve to targets: literally, to every address of a name, and through SRV records.
import { AppError } from "@keelson/base";
import type { Names } from "@keelson/ports";
import { expect, test } from "vitest";
import { resolveTargets, type Target } from "./targets.ts";

const unknown = (name: string): never => {
  throw new AppError("net.unknown-name", `${name} is not known`);
};
const hosts: Readonly<Record<string, readonly string[]>> = { three: ["10.0.0.1", "fd00::2"], one: ["10.0.0.9"] };
const records: Readonly<Record<string, readonly string[]>> = {
  "_etcd-client-ssl._tcp.example.com": ["one:1", "three:2"],
  "_etcd-client._tcp.example.com": ["one:3"],
  "_etcd-client-a._tcp.example.com": ["one:4"],
};
const names: Names = {
  addresses: async (host) => hosts[host] ?? unknown(host),
  services: async (name) =>
    (records[name] ?? unknown(name)).map((record) => {
      const [host = "", port] = record.split(":");
      return { host, port: Number(port), priority: 0 };
    }),
};
const tell = ({ address, isSecure, serverName = "" }: Target): string =>
  `${isSecure ? "tls " : ""}${address} ${serverName}`.trim();
const targetsOf = async (endpoints: readonly string[], tls?: object): Promise<string[]> =>
  (await resolveTargets({ endpoints, tls, names })).map(tell);

test.each<[string, readonly string[], readonly string[]]>([
  [
    "addresses",
    ["10.0.0.1:1", "http://10.0.0.2:2/", "https://[fd00::1]:3"],
    ["10.0.0.1:1", "10.0.0.2:2", "tls [fd00::1]:3"],
  ],
  ["a socket, and a host without a port", ["unix:/run/s", "one"], ["unix:/run/s", "one:2379"]],
  ["a name with several addresses", ["https://three:1"], ["tls 10.0.0.1:1 three", "tls [fd00::2]:1 three"]],
  ["a name that nobody knows now", ["other:1"], ["other:1"]],
  ["the same place twice", ["10.0.0.1:1", "http://10.0.0.1:1"], ["10.0.0.1:1"]],
  [
    "records, those with TLS before others",
    ["srv://example.com"],
    ["tls one:1", "tls 10.0.0.1:2 three", "tls [fd00::2]:2 three"],
  ],
  ["records of one of several stores", ["srv://example.com/a"], ["one:4"]],
])("%s", async (_what, endpoints, targets) => expect(await targetsOf(endpoints)).toEqual(targets));

test("certificates make endpoints without a scheme secure", async () => {
  expect(await targetsOf(["10.0.0.1:1", "http://10.0.0.2:2"], {})).toEqual(["tls 10.0.0.1:1", "10.0.0.2:2"]);
});

test("what is no endpoint is refused, and what has no records is tried again", async () => {
  await expect(targetsOf(["ftp://one:1"])).rejects.toMatchObject({ code: "store.bad-endpoint", retryable: false });
  await expect(targetsOf(["srv://empty.example"])).rejects.toMatchObject({ code: "net.unknown-name", retryable: true });
});

test("a client with certificates does not fall back to records without TLS", async () => {
  await expect(targetsOf(["srv://example.com/a"], {})).rejects.toMatchObject({ code: "net.unknown-name" });
});
