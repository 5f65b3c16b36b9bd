// What store-dns.test.ts runs in a network namespace whose resolv.conf names 127.0.0.53: a DNS server with the records of a store,
// three members that find each other there, etcdctl, and the client for programs. Prints what each of them read, as one line.
import { execFile, spawn } from "node:child_process";
import { createSocket } from "node:dgram";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "@keelson/client";
import { decodeMessage, type DnsRecord, encodeMessage, headerFlag, recordType } from "@keelson/dns";
import { createCa, issueCertificate } from "@keelson/pki";
import { storeMain } from "../harness/store-members.ts";

const domain = "store.test";
const members = [1, 2, 3].map((n) => ({ name: `m${n}`, host: `m${n}.${domain}`, address: `127.0.0.${30 + n}` }));
const directory = mkdtempSync(join(tmpdir(), "keelson-store-dns-"));
const record = (name: string, data: DnsRecord["data"]): DnsRecord => ({ name, ttlSeconds: 1, data });
const service = (target: string, port: number) => ({ kind: "service", priority: 0, weight: 0, port, target }) as const;
const records = members.flatMap(({ host, address }) => {
  const place = { kind: "address", address: Uint8Array.from(address.split("."), Number) } as const;
  return [
    record(host, place),
    record(`all.${domain}`, place),
    record(`_etcd-server-ssl._tcp.${domain}`, service(host, 2380)),
    record(`_etcd-client-ssl._tcp.${domain}`, service(host, 2379)),
  ];
});

const dns = createSocket("udp4");
dns.on("message", (bytes, from) => {
  const query = decodeMessage(bytes);
  const question = query?.questions[0];
  if (query === undefined || question === undefined) return;
  const named = records.filter(({ name }) => name === question.name.toLowerCase());
  const typeOf = ({ data }: DnsRecord): number => (data.kind === "address" ? recordType.A : recordType.SRV);
  const answers = named.filter((each) => typeOf(each) === question.type);
  const flags = headerFlag.response | headerFlag.recursionAvailable | (named.length === 0 ? 3 : 0);
  const answer = encodeMessage({ ...query, flags, answers, authorities: [], additionals: [], edns: undefined });
  dns.send(answer.bytes, from.port, from.address);
});
await new Promise<void>((resolve) => void dns.bind(53, "127.0.0.53", resolve));

function file(name: string, text: string): string {
  const path = join(directory, name);
  writeFileSync(path, text);
  return path;
}

const authority = await createCa("dns");
const ca = file("ca.crt", authority.certificate);
const processes = await Promise.all(
  members.map(async ({ name, host, address }) => {
    const dnsNames = [host, domain, `all.${domain}`];
    const pair = await issueCertificate(authority, { commonName: host, usage: ["server", "client"], dnsNames });
    const [cert, key] = [file(`${name}.crt`, pair.certificate), file(`${name}.key`, pair.key)];
    const flags = {
      name,
      "data-dir": join(directory, name),
      "discovery-srv": domain,
      "initial-advertise-peer-urls": `https://${address}:2380`,
      "listen-peer-urls": `https://${address}:2380`,
      "listen-client-urls": `https://${address}:2379`,
      "advertise-client-urls": `https://${host}:2379`,
      "cert-file": cert,
      "key-file": key,
      "peer-cert-file": cert,
      "peer-key-file": key,
      "peer-trusted-ca-file": ca,
    };
    const words = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`);
    return spawn(process.execPath, [storeMain, ...words], { stdio: "ignore" });
  }),
);

function etcdctl(...words: string[]): Promise<string> {
  const env = { ...process.env, ETCDCTL_API: "3" };
  return new Promise((resolve) => {
    execFile("etcdctl", [...words, "--cacert", ca], { env }, (_error, stdout) => resolve(stdout.trim()));
  });
}

const [bySrv, byName] = [`srv://${domain}`, `https://all.${domain}:2379`].map((endpoint) =>
  connect({ endpoints: [endpoint], tls: { ca } }),
) as [ReturnType<typeof connect>, ReturnType<typeof connect>];
try {
  for (let i = 0; i < 30 && (await etcdctl("--discovery-srv", domain, "put", "a", "found")) !== "OK"; i++)
    await sleep(500);
  processes[0]?.kill("SIGKILL");
  const read = ["get", "a", "--print-value-only"];
  const found = [
    await etcdctl("--discovery-srv", domain, "--insecure-discovery=false", ...read),
    await etcdctl("--endpoints", `https://all.${domain}:2379`, ...read),
    (await bySrv.get("a"))?.value,
    (await byName.get("a"))?.value,
  ];
  process.stdout.write(`${found.join(" ")}\n`);
} finally {
  for (const client of [bySrv, byName]) client.close();
  for (const child of processes) child.kill("SIGKILL");
  dns.close();
  rmSync(directory, { recursive: true, force: true });
}
