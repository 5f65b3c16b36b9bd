// Checks that the compose files and the Kubernetes manifest use valid flags and settings, and the images that
// `npm run images` builds.
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parseStoreConfig } from "@keelson/service-store";
import { expect, test } from "vitest";
import { parse, parseAllDocuments } from "yaml";
import { repository } from "./documents.ts";
import { unknownFlags } from "./flags.ts";

type Service = {
  readonly image: string;
  readonly command?: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
  readonly healthcheck?: { readonly test: readonly string[] };
};
type Container = { readonly name: string; readonly image: string; readonly args: readonly string[] };
type StatefulSet = {
  readonly kind: string;
  readonly spec: { readonly template: { readonly spec: { readonly containers: readonly Container[] } } };
};

const read = (path: string): string => readFileSync(join(repository, path), "utf8");
const { version } = JSON.parse(read("package.json")) as { readonly version: string };

const composeFiles = globSync("deploy/compose/*.yaml", { cwd: repository }).sort();

test.each(composeFiles)("%s", (path) => {
  const { services } = parse(read(path), { merge: true }) as { readonly services: Readonly<Record<string, Service>> };
  for (const [name, { image, command = [], environment = {}, healthcheck }] of Object.entries(services)) {
    if (image.startsWith("${NATS_IMAGE:-nats:")) continue;
    expect(image).toMatch(new RegExp(`^\\$\\{[A-Z_]+:-keelson\\.local/keelson(-store)?:${version}\\}$`));
    const [program = "keelson-store", ...words] = command;
    expect(unknownFlags([program, ...words].join(" ")), name).toEqual([]);
    if (program.startsWith("keelson")) expect(unknownFlags(`${program} --no-such-flag`), name).toHaveLength(1);
    if (program === "keelson-store")
      expect(parseStoreConfig(words, environment, () => ({}))).toMatchObject({ ok: true, warnings: [] });
    // An unquoted line of JavaScript would be a map.
    expect((healthcheck?.test ?? []).filter((word) => typeof word !== "string")).toEqual([]);
  }
});

test("the Secrets that the store's manifest names are made by its certificates", () => {
  const named = [...read("deploy/kubernetes/store.yaml").matchAll(/secretName: ([\w-]+)/g)].map(([, name]) => name);
  const made = parseAllDocuments(read("deploy/kubernetes/certificates.yaml"))
    .map((one) => one.toJS() as { readonly kind: string; readonly spec: { readonly secretName?: string } })
    .filter(({ kind }) => kind === "Certificate")
    .map(({ spec }) => spec.secretName);
  expect(named).toHaveLength(2);
  expect(made).toEqual(expect.arrayContaining(named));
});

test("the manifest of the store", () => {
  const objects = parseAllDocuments(read("deploy/kubernetes/store.yaml")).map((one) => one.toJS() as StatefulSet);
  const containers = objects
    .filter(({ kind }) => kind === "StatefulSet")
    .flatMap(({ spec }) => spec.template.spec.containers);
  expect(containers.map(({ image }) => image)).toEqual([`keelson.local/keelson-store:${version}`]);
  for (const { args } of containers) {
    const words = args.map((word) => word.replaceAll("$(POD_NAME)", "keelson-store-0"));
    expect(parseStoreConfig(words, {}, () => ({}))).toMatchObject({ ok: true, warnings: [] });
  }
});
