// Proves that three real members whose machines swapped addresses after a power cut find each other through the address
// file, verify each other's certificates, and advertise their new addresses.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { text, utf8 } from "@keelson/base";
import { createCa, issueCertificate, type KeyPair } from "@keelson/pki";
import { etcdserverpb } from "@keelson/wire";
import { afterAll, beforeAll, expect, it } from "vitest";
import { freePorts } from "../harness/free-ports.ts";
import { retried, sleep, StoreProcesses } from "./store-processes.ts";

const { Cluster, KV } = etcdserverpb;
const members = [1, 2, 3];
let store: StoreProcesses;
let authority: KeyPair;

beforeAll(async () => {
  store = new StoreProcesses(await freePorts(24), {});
  authority = await createCa("moved");
}, 60_000);

afterAll(async () => {
  await store.stop();
});

/** The machine of a member: as first set up, or after the power cut. */
const hostOf = (member: number, moved: boolean): string => `127.0.0.${20 + (moved ? (member % 3) + 1 : member)}`;
/** All use one port: only the addresses differ. */
const peerUrl = (member: number, moved: boolean): string =>
  `https://${hostOf(member, moved)}:${new URL(store.peerUrl(1)).port}`;
const clientUrl = (member: number, moved: boolean): string =>
  `http://${hostOf(member, moved)}:${new URL(`http://${store.endpoint(member)}`).port}`;

async function start(member: number, moved: boolean): Promise<void> {
  const host = hostOf(member, moved);
  const usage = ["server", "client"] as const;
  const pair = await issueCertificate(authority, { commonName: host, usage, addresses: [host] });
  const file = (name: string, content: string): string => {
    const path = join(store.directory, name);
    writeFileSync(path, content);
    return path;
  };
  const flags = {
    "listen-client-urls": `http://${store.endpoint(member)},${clientUrl(member, moved)}`,
    "advertise-client-urls": clientUrl(member, moved),
    "listen-peer-urls": peerUrl(member, moved),
    "initial-advertise-peer-urls": peerUrl(member, moved),
    "initial-cluster": members.map((of) => `m${of}=${peerUrl(of, moved)}`).join(),
    "peer-addresses-file": join(store.directory, "addresses"),
    "peer-cert-file": file(`${member}.crt`, pair.certificate),
    "peer-key-file": file(`${member}.key`, pair.key),
    "peer-trusted-ca-file": file("ca.crt", authority.certificate),
  };
  store.spawn(member, { flags });
}

/** Where the members are, as one of them says. */
async function listed(): Promise<unknown> {
  const list = await retried(() => store.channel(1).unary(Cluster.MemberList, { linearizable: true }));
  return list.members.map(({ name, peerURLs, clientURLs }) => [name, ...peerURLs, ...clientURLs].join(" ")).sort();
}

it("goes on after all machines got new addresses", { timeout: 120_000 }, async () => {
  for (const member of members) await start(member, false);
  await store.ready();
  await retried(() => store.channel(1).unary(KV.Put, { key: utf8("a"), value: utf8("kept") }));

  await Promise.all(members.map((member) => store.kill(member)));
  for (const member of members) await start(member, true);
  const lines = members.map((member) => `${hostOf(member, true)} m${member}\r\n`);
  writeFileSync(join(store.directory, "addresses"), `\uFEFF# after the power cut\r\n${lines.join("")}`);
  await store.ready();
  const right = members.map((member) => [`m${member}`, peerUrl(member, true), clientUrl(member, true)].join(" "));
  for (let attempt = 0; attempt < 60 && String(await listed()) !== String(right); attempt++) await sleep(250);
  expect(await listed()).toEqual(right);
  const { kvs } = await retried(() => store.channel(2).unary(KV.Range, { key: utf8("a") }));
  expect(kvs.map(({ value }) => text(value))).toEqual(["kept"]);
});
