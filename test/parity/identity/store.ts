// Asks a store, ours or etcd, whom it takes a client certificate for. Each user may read only the key of its own name.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createGrpcClient } from "@keelson/adapters";
import { utf8 } from "@keelson/base";
import { createCa, issueCertificate, type KeyPair } from "@keelson/pki";
import type { RpcChannel } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import { StoreMembers } from "../../harness/store-members.ts";
import type { ServerKind } from "../servers.ts";
import { certificateFor, names, type RawSubject, subjectOf } from "./subjects.ts";

const { Auth, KV } = etcdserverpb;
const call = { timeoutMs: 5_000 };

export async function startStore(kind: ServerKind, directory: string, portBase: number) {
  const ca = await createCa("identity");
  const url = `https://127.0.0.1:${portBase}`;
  const connect = (subject: RawSubject): RpcChannel =>
    createGrpcClient().connect(`127.0.0.1:${portBase}`, { ...certificateFor(subject, ca), ca: ca.certificate });
  const members = new StoreMembers({
    directory,
    token: kind,
    urlsOf: () => ({ client: url, peer: `http://127.0.0.1:${portBase + 1}` }),
  });
  const flags = await writeTlsFiles(directory, ca);
  members.spawn(0, { cluster: [0], flags, ...(kind === "etcd" && { command: ["etcd"] }) });
  const root = connect(subjectOf("CN=root"));
  await members.ready([0], 20_000, () => mayRead(root, "any"));
  await addUsers(root);
  root.close();
  return {
    stop: () => members.stop(),
    /** The names whose keys the holder can read: all for root, and none for a stranger. */
    async readable(subject: RawSubject): Promise<readonly string[]> {
      const channel = connect(subject);
      const answers = await Promise.all(names.map((name) => mayRead(channel, name)));
      channel.close();
      return names.filter((_, index) => answers[index]);
    },
  };
}

async function writeTlsFiles(directory: string, ca: KeyPair): Promise<Record<string, string>> {
  const server = await issueCertificate(ca, { commonName: "s", addresses: ["127.0.0.1"], usage: ["server", "client"] });
  const files = { "trusted-ca-file": ca.certificate, "cert-file": server.certificate, "key-file": server.key };
  mkdirSync(directory, { recursive: true });
  for (const [flag, text] of Object.entries(files)) writeFileSync(join(directory, flag), text, { mode: 0o600 });
  return {
    "client-cert-auth": "true",
    ...Object.fromEntries(Object.keys(files).map((flag) => [flag, join(directory, flag)])),
  };
}

async function addUsers(root: RpcChannel): Promise<void> {
  for (const name of names) {
    await root.unary(Auth.UserAdd, { name, options: { noPassword: true } }, call);
    await root.unary(Auth.RoleAdd, { name }, call);
    await root.unary(Auth.RoleGrantPermission, { name, perm: { key: utf8(name) } }, call);
    await root.unary(Auth.UserGrantRole, { user: name, role: name }, call);
  }
  await root.unary(Auth.AuthEnable, {}, call);
}

function mayRead(channel: RpcChannel, name: string): Promise<boolean> {
  return channel.unary(KV.Range, { key: utf8(name) }, call).then(
    () => true,
    () => false,
  );
}
