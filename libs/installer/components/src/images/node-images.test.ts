// Proves against the installed containerd that it can read every generated configuration, that one it cannot read is
// never put in place or kept, and that a broken one is replaced while the runtime is down.
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { ApiClient } from "@keelson/control";
import { findProgram } from "@keelson/supervisor";
import { afterAll, describe, expect, it } from "vitest";
import { containerdConfig } from "../containerd/containerd-config.ts";
import { keepingRegistrySection, registryTable } from "../containerd/registry-section.ts";
import { NodeImages } from "./node-images.ts";
import { parseRegistries } from "./registries-file.ts";

const root = mkdtempSync(join(tmpdir(), "keelson-node-images-"));
afterAll(() => rmSync(root, { recursive: true }));
const configFile = join(root, "config.toml");
const plain = containerdConfig({ sandboxImage: "pause", cniFolder: '/c"ni', runc: "runc", restrictOomScore: false });
const broken = `${plain}    [${registryTable}.configs."unclosed\n`;

/** Syncs a node whose runtime is down, which needs no API server. */
async function sync(file: string | undefined): Promise<{ problems: readonly string[]; restarts: number }> {
  let restarts = 0;
  const hostsDirectory = { here: join(root, "hosts"), inRuntime: "/hosts" };
  const runtime = { configFile, hostsDirectory, restart: async () => void restarts++ };
  const node = new NodeImages({ name: "n", socket: join(root, "none"), withArchive: async () => {}, runtime });
  const registries = file === undefined ? undefined : { ...parseRegistries(file, () => ""), version: "1" };
  const problems = await node.sync({} as ApiClient, { archives: [], registries }, new AbortController().signal);
  return { problems, restarts };
}

describe.skipIf(findProgram("containerd") === undefined)("containerd's configuration", () => {
  it("has a login for an IPv6 address, however the file spells it", async () => {
    writeFileSync(configFile, plain);
    const file = `
mirrors: { docker.io: { endpoint: ["https://[fd00:0::5]:5000"] } }
configs: { a.test: { auth: { auth: YTpi } }, "[FD00:0::5]:5000": { auth: { username: ada, password: x } } }`;
    expect(await sync(file)).toEqual({ problems: [], restarts: 1 });
    const dump = execFileSync("containerd", ["--config", configFile, "config", "dump"], { stdio: "pipe" }).toString();
    expect(dump).toMatch(/\[fd00::5\]:5000['"]\.auth\][^[]*username = ['"]ada/);
  });

  it("is replaced while the runtime is down", async () => {
    writeFileSync(configFile, broken);
    expect(keepingRegistrySection(configFile, plain)).toBe(plain);
    expect(await sync(undefined)).toEqual({ problems: [], restarts: 1 });
    expect(readFileSync(configFile, "utf8")).toBe(plain);
  });

  it("stays as it is if containerd would reject the new one", async () => {
    const before = `version = "two"\n${plain}`;
    writeFileSync(configFile, before);
    const { problems, restarts } = await sync("configs: { a.test: { auth: { auth: YTpi } } }");
    expect([problems.join(), restarts]).toEqual([expect.stringContaining("containerd rejects the registries file"), 0]);
    expect(readFileSync(configFile, "utf8")).toBe(before);
  });
});
