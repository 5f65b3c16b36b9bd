// Archives are recognized or rejected without a trace, and a registries file becomes containerd's configuration.
import { execFileSync } from "node:child_process";
import { createReadStream, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { containerdConfig } from "../containerd/containerd-config.ts";
import { withRegistrySection } from "../containerd/registry-section.ts";
import { storeArchive } from "./archive.ts";
import { withArchive } from "./catalog.ts";
import { normalizeReference } from "./reference.ts";
import { parseRegistries } from "./registries-file.ts";
import { hostFiles, registrySection } from "./registry-config.ts";

const root = mkdtempSync(join(tmpdir(), "keelson-images-"));
afterAll(() => rmSync(root, { recursive: true }));

function tarOf(files: Record<string, unknown>, flags = "-cf"): AsyncIterable<Uint8Array> {
  const folder = mkdtempSync(join(root, "tar-"));
  for (const [name, value] of Object.entries(files)) writeFileSync(join(folder, name), JSON.stringify(value));
  execFileSync("tar", [flags, "image.tar", ...Object.keys(files)], { cwd: folder });
  return createReadStream(join(folder, "image.tar"));
}

const oci = (name: string) => ({
  "oci-layout": {},
  "index.json": { manifests: [{ annotations: { "org.opencontainers.image.ref.name": name } }] },
});

it.each([
  ["app", "docker.io/library/app:latest"],
  ["me/app:1", "docker.io/me/app:1"],
  ["localhost/app", "localhost/app:latest"],
  ["reg:5000/a/b", "reg:5000/a/b:latest"],
])("normalizes %s", (name, expected) => expect(normalizeReference(name)).toBe(expected));

it("finds the names in Docker and OCI archives, gzipped or not", async () => {
  const store = join(root, "good");
  expect((await storeArchive(store, tarOf({ "manifest.json": [{ RepoTags: ["app:1"] }] }, "-czf"))).names).toEqual([
    "docker.io/library/app:1",
  ]);
  expect((await storeArchive(store, tarOf(oci("example.test/app:2")))).names).toEqual(["example.test/app:2"]);
});

it("rejects what is not a named image, and leaves no file", async () => {
  const store = join(root, "bad");
  await expect(storeArchive(store, createReadStream(import.meta.filename))).rejects.toThrow("not a complete tar file");
  await expect(storeArchive(store, tarOf({ notes: 1 }))).rejects.toThrow("holds no image");
  await expect(storeArchive(store, tarOf(oci("latest")))).rejects.toThrow("has no name");
  await expect(storeArchive(store, tarOf(oci("--all/x")))).rejects.toThrow("not a valid image name");
  await expect(storeArchive(store, tarOf(oci("a:1")), "0".repeat(64))).rejects.toThrow("digest differs");
  expect(readdirSync(store)).toEqual([]);
});

it("gives a name to the archive that was loaded last", () => {
  const archive = (digest: string, ...names: string[]) => ({ digest, names, sizeBytes: 1, loadedAt: "" });
  const catalog = withArchive(withArchive([], archive("1", "x.test/a:1", "x.test/b:1")), archive("2", "x.test/a:1"));
  expect(catalog.map(({ references }) => references)).toEqual([["x.test/b:1"], ["x.test/a:1"]]);
});

it("configures mirrors, TLS and credentials, and can take them back", () => {
  const text = `
mirrors:
  docker.io: { endpoint: [mirror.test/v2/hub, "localhost:5000"] }
configs:
  mirror.test: { tls: { insecure_skip_verify: true } }
  docker.io: { auth: { username: ada, password: 'a"b' } }`;
  const registries = parseRegistries(text, () => "");
  expect(hostFiles(registries).get("docker.io/hosts.toml")).toBe(`server = "https://registry-1.docker.io"

[host."https://mirror.test/v2/hub"]
capabilities = ["pull", "resolve"]
override_path = true
skip_verify = true

[host."http://localhost:5000"]
capabilities = ["pull", "resolve"]
`);
  const plain = containerdConfig({ sandboxImage: "pause", cniFolder: "/cni", runc: "runc", restrictOomScore: false });
  const config = withRegistrySection(plain, registrySection(registries, "/hosts"));
  expect(config).toContain('configs."registry-1.docker.io".auth]\n      username = "ada"\n      password = "a\\"b"\n');
  expect(withRegistrySection(config, registrySection(undefined, "/hosts"))).toBe(plain);
});

it.each([
  ["mirror: {}", 'unknown field "mirror"'],
  ["mirrors: { ../x: {} }", "must be a host"],
  ["mirrors: { a.test: { rewrite: { a: b } } }", "mirrors.a.test.rewrite is not supported"],
  ["mirrors: { a.test: { endpoint: ['https://u:p@b.test'] } }", "without credentials"],
  ["configs: { a.test: { auth: { username: a, password: 1 } } }", "password must be a string"],
  ["configs: { '*': { auth: { auth: a } } }", "name each registry"],
  ["configs: { a.test: { tls: { ca_file: x } } }", "not a usable PEM"],
  ["configs: { a.test: { tls: { insecure_skip_verify: 'no' } } }", "true or false"],
])("rejects %s", (text, problem) => expect(() => parseRegistries(text, () => "junk")).toThrow(problem));
