// Proves that a first member finds its cluster in DNS: all members have the same URLs for each other, each finds itself by its
// address, and what is missing is said.
import { AppError } from "@keelson/base";
import type { Names } from "@keelson/ports";
import { expect, test } from "vitest";
import { discoverMembers } from "./srv-discovery.ts";

const hosts: Readonly<Record<string, string>> = { "m1.example.com": "10.0.0.1", "m2.example.com": "10.0.0.2" };
const names: Names = {
  addresses: async (host) => [hosts[host] ?? host],
  services: async (name) => {
    if (name !== "_etcd-server-ssl._tcp.example.com" && name !== "_etcd-server-a._tcp.example.com")
      throw new AppError("net.unknown-name", `${name}: no records`);
    return Object.keys(hosts).map((host) => ({ host, port: 2380, priority: 0 }));
  },
};
const discover = (name: string, url: string, service = "") =>
  discoverMembers(names, { domain: "example.com", name: service }, { name, advertisePeerUrls: [url] });

test("each member finds the same cluster, and itself in it", async () => {
  const [first, second] = [
    await discover("m1", "https://m1.example.com:2380"),
    await discover("m2", "https://10.0.0.2:2380"),
  ];
  expect(first.advertisePeerUrls).toEqual(["https://m1.example.com:2380"]);
  expect(second.advertisePeerUrls).toEqual(["https://m2.example.com:2380"]);
  const urls = [first, second].map(({ initialCluster }) => initialCluster.flatMap(({ peerUrls }) => peerUrls).sort());
  expect(urls[0]).toEqual(urls[1]);
  expect((await discover("m1", "http://10.0.0.1:2380", "a")).advertisePeerUrls).toEqual(["http://m1.example.com:2380"]);
});

test("who is not among the members, and a domain without any, are told", async () => {
  await expect(discover("m3", "https://10.0.0.3:2380")).rejects.toThrow("is this one");
  await expect(discover("m1", "http://10.0.0.1:2380")).rejects.toMatchObject({ code: "store.not-discovered" });
  await expect(discover("m1", "https://10.0.0.1:2380", "b")).rejects.toThrow("_etcd-server-ssl-b._tcp.example.com");
});
