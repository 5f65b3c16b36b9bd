// Proves that the history commands read kubeconfigs as kubectl does.
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { renderKubeconfig } from "@keelson/pki";
import { afterAll, expect, test } from "vitest";
import { followUserKubeconfig, loadKubeconfig } from "./kubeconfig.ts";

const folder = mkdtempSync(join(tmpdir(), "keelson-kubeconfig-"));
afterAll(() => rmSync(folder, { recursive: true }));

function file(name: string, contents: string | Buffer): string {
  writeFileSync(join(folder, name), contents, { mode: 0o700 });
  return join(folder, name);
}

file("ca.crt", "the CA");
file("login", `#!/bin/sh\necho "{\\"status\\": {\\"token\\": \\"$1-$TEAM\\"}}"\n`);
const contexts = `current-context: work\r
contexts:\r
- {name: work, context: {cluster: one, user: plugin, namespace: shop}}\r
- {name: broken, context: {cluster: one, user: failing}}\r
- {name: typo, context: {cluster: one, user: nobody}}\r
`;
const first = file("first", Buffer.from(`\ufeff${contexts}`, "utf16le"));
const second = file(
  "second",
  `current-context: other
clusters: [{name: one, cluster: {server: "https://one:6443", certificate-authority: ca.crt}}]
users:
- {name: plugin, user: {exec: {command: ./login, args: [ada], env: [{name: TEAM, value: sre}]}}}
- {name: failing, user: {exec: {command: "false"}}}`,
);
const load = (context?: string) =>
  loadKubeconfig(
    { dataDir: undefined, kubeconfig: undefined, context },
    { ...process.env, KUBECONFIG: `${first}:/nowhere:${second}` },
  );

test("several files are merged, paths are relative to their file, and a credential plug-in is run", () => {
  expect(load()).toMatchObject({ servers: ["https://one:6443"], ca: "the CA", token: "ada-sre", namespace: "shop" });
});

test.each([
  ["broken", "the credential plug-in false failed"],
  ["typo", 'user "nobody" of context "typo" is not defined'],
  ["absent", 'context "absent" is not defined'],
])("the context %s is an error, and never anonymous", (context, message) => {
  expect(() => load(context)).toThrow(message);
});

test("the addresses that the installer marks stay failover addresses under other names", () => {
  const servers = ["https://a:6443", "https://b:6443", "https://c:6443"];
  const text = renderKubeconfig({ user: "admin", servers, ca: "CA", token: "t" }).replaceAll("keelson-", "backup-");
  const choice = { dataDir: undefined, kubeconfig: file("marked", text), context: undefined };
  expect(loadKubeconfig(choice, {}).servers).toEqual(servers);
});

test("a renewal runs the plug-in while the process goes on", async () => {
  const once = file(
    "once",
    `#!/bin/sh\n[ ! -e "$0.ran" ] || until [ -e "$0.go" ]; do sleep 0.05; done\ntouch "$0.ran"\necho "status: {token: '$$'}"\n`,
  );
  const text = `current-context: c
contexts: [{name: c, context: {cluster: c, user: u}}]
clusters: [{name: c, cluster: {server: "https://one:6443"}}]
users: [{name: u, user: {exec: {command: ${once}}}}]`;
  const config = await followUserKubeconfig(
    { dataDir: undefined, kubeconfig: file("third", text), context: undefined },
    process.env,
  );
  const firstToken = config.token;
  const renewed = config.renew?.();
  file("once.go", "");
  expect(await renewed).toBe(true);
  expect(config.token).not.toBe(firstToken);
});

test.skipIf(process.getuid?.() !== 0)("a pod without a kubeconfig uses its ServiceAccount", { timeout: 60_000 }, () => {
  const script = `import { contextOf, loadKubeconfig } from ${JSON.stringify(join(import.meta.dirname, "kubeconfig.ts"))};
    process.stdout.write(JSON.stringify(loadKubeconfig({ context: contextOf({}, process.env) }, process.env)));`;
  const inPod = `mount -t tmpfs tmpfs /var/run; account=/var/run/secrets/kubernetes.io/serviceaccount; mkdir -p $account
    for name in token namespace ca.crt; do echo "my $name" > $account/$name; done; exec "$0" -e "$1"`;
  const env = { PATH: process.env["PATH"], HOME: folder, KUBERNETES_SERVICE_HOST: "::1" };
  const printed = execFileSync("unshare", ["--mount", "sh", "-ec", inPod, process.execPath, script], {
    env,
    cwd: folder,
  });
  expect(JSON.parse(String(printed))).toMatchObject({
    servers: ["https://[::1]:443"],
    token: "my token",
    namespace: "my namespace",
  });
});
