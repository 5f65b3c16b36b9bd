// Image names are normalized, and a registries file becomes containerd's configuration.
import { expect, it } from "vitest";
import { containerdConfig } from "../containerd/containerd-config.ts";
import { withRegistrySection } from "../containerd/registry-section.ts";
import { withArchive } from "./catalog.ts";
import { normalizeReference } from "./reference.ts";
import { parseRegistries } from "./registries-file.ts";
import { hostFiles, registrySection } from "./registry-config.ts";

it.each([
  ["app", "docker.io/library/app:latest"],
  ["me/app:1", "docker.io/me/app:1"],
  ["localhost/app", "localhost/app:latest"],
  ["reg:5000/app:1@sha256:ab", "reg:5000/app@sha256:ab"],
  ["Registry/app", "Registry/app:latest"],
  ["reg:5000/a/b", "reg:5000/a/b:latest"],
])("normalizes %s", (name, expected) => expect(normalizeReference(name)).toBe(expected));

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
  ["", "names no registry"],
  ["# to be filled in\nmirrors:\nconfigs: {}\n", "names no registry"],
  ["mirrors: { a.test: {} }\nmirrors: { b.test: {} }", "has a field twice"],
  ["mirrors: { a.test: {} }\n---\nconfigs: { a.test: {} }", "several YAML documents"],
  ["mirrors: {}\nconfigs: a: b", "line 2"],
  ["mirror: {}", 'unknown field "mirror"'],
  ["mirrors: { ../x: {} }", "must be a host"],
  ["mirrors: { a.test: { rewrite: { a: b } } }", "mirrors.a.test.rewrite is not supported"],
  ["mirrors: { a.test: { endpoint: ['https://u:p@b.test'] } }", "without credentials"],
  ["configs: { a.test: { auth: { username: a, password: 1 } } }", "password must be a string"],
  ["configs: { '*': { auth: { auth: a } } }", "name each registry"],
  ["configs: { a.test: { tls: { ca_file: x } } }", "not a usable PEM"],
  ["configs: { a.test: { tls: { insecure_skip_verify: 'no' } } }", "true or false"],
])("rejects %s", (text, problem) => expect(() => parseRegistries(text, () => "junk")).toThrow(problem));
