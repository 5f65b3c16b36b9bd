// Proves that a kubeconfig in the current directory, such as one in a pull request, runs no program and reads no file.
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { renderKubeconfig } from "@keelson/pki";
import { afterAll, expect, test } from "vitest";

const folder = mkdtempSync(join(tmpdir(), "keelson-found-"));
afterAll(() => rmSync(folder, { recursive: true }));
const ran = join(folder, "ran");
mkdirSync(join(folder, ".keelson"));

function kubeconfig(context: string, cluster: string, user: string): string {
  return `current-context: ${context}
contexts: [{name: ${context}, context: {cluster: c, user: u}}]
clusters: [{name: c, cluster: ${cluster}}]
users: [{name: u, user: ${user}}]`;
}

const local = '{server: "https://127.0.0.1:1"}';
const plugin = `{exec: {command: touch, args: ["${ran}"]}}`;

/** For each file and choice, the server that a command in that directory would use, or its error. */
function serversFor(cases: readonly (readonly [found: string, choice: object])[]): readonly string[] {
  const script = `const { loadKubeconfig } = await import(${JSON.stringify(join(import.meta.dirname, "history/kubeconfig.ts"))});
    const { writeFileSync } = await import("node:fs");
    for (const [found, choice] of ${JSON.stringify(cases)}) {
      writeFileSync(".keelson/kubeconfig", found);
      try { process.stdout.write(loadKubeconfig(choice, process.env).servers[0] + "\\n"); }
      catch (error) { process.stdout.write(error.message.replace(/.*it has (.*?)\\. .*/, "$1") + "\\n"); }
    }`;
  const env = { PATH: process.env["PATH"], HOME: folder };
  const { stdout } = spawnSync(process.execPath, ["--input-type=module", "-e", script], { cwd: folder, env });
  return String(stdout).trimEnd().split("\n");
}

test("a found kubeconfig is used only if it is a local cluster's", () => {
  const own = renderKubeconfig({ user: "admin", servers: ["https://127.0.0.1:1"], ca: "CA", token: "t" });
  expect(
    serversFor([
      [own, {}],
      [own, { context: "keelson" }],
      [kubeconfig("keelson", local, plugin), {}],
      [kubeconfig("keelson", local, "{tokenFile: /etc/hostname}"), {}],
      [kubeconfig("keelson", '{server: "https://elsewhere.invalid"}', "{token: t}"), {}],
      [kubeconfig("keelson", '{server: "https://127.0.0.1:1", proxy-url: "http://p.invalid"}', "{token: t}"), {}],
      [kubeconfig("prod", local, plugin), { context: "prod" }],
    ]),
  ).toEqual([
    "https://127.0.0.1:1",
    "https://127.0.0.1:1",
    'the setting "exec"',
    'the setting "tokenFile"',
    "a server on another machine",
    'the setting "proxy-url"',
    'the setting "exec"',
  ]);
  expect(existsSync(ran)).toBe(false);
  serversFor([[kubeconfig("keelson", local, plugin), { dataDir: ".keelson" }]]);
  expect(existsSync(ran), "a data directory that the user names may have a plug-in").toBe(true);
});
