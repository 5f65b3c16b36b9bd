// Archives as Docker, Podman and k3s write them are stored. One that nodes could not import is rejected without a trace.
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { Readable } from "node:stream";
import { gzipSync, zstdCompressSync } from "node:zlib";
import { findProgram } from "@keelson/supervisor";
import { afterAll, expect, it } from "vitest";
import { archivePath, type LoadOptions, loadArchive, storeCopy } from "./archive.ts";

type Files = Record<string, string | Buffer>;

const root = mkdtempSync(join(tmpdir(), "keelson-archives-"));
afterAll(() => rmSync(root, { recursive: true }));
const [good, bad] = [join(root, "good"), join(root, "bad")];

const layer = "the bytes of a layer";
const digestOf = (bytes: string): string => `sha256:${createHash("sha256").update(bytes).digest("hex")}`;
const blobs = (...texts: string[]): Files =>
  Object.fromEntries(texts.map((text) => [`blobs/${digestOf(text).replace(":", "/")}`, text]));
const configOf = (architecture: string): string =>
  JSON.stringify({ os: "linux", architecture, rootfs: { diff_ids: [digestOf(layer)] } });
const manifestOf = (architecture: string, mediaType = "application/vnd.oci.image.layer.v1.tar"): string =>
  JSON.stringify({
    config: { digest: digestOf(configOf(architecture)) },
    layers: [{ mediaType, digest: digestOf(layer) }],
  });
const indexOf = (manifests: readonly string[], annotations = {}): string =>
  JSON.stringify({ manifests: manifests.map((text) => ({ digest: digestOf(text), annotations })) });

function docker(RepoTags: string[] | null, architecture = "amd64"): Files {
  const manifest = JSON.stringify([{ Config: "c.json", RepoTags, Layers: ["l/layer.tar"] }]);
  return { "manifest.json": manifest, "c.json": configOf(architecture), "l/layer.tar": layer };
}

function oci(name: string, top = manifestOf("amd64")): Files {
  return {
    "oci-layout": '{"imageLayoutVersion":"1.0.0"}',
    "index.json": indexOf([top], { "org.opencontainers.image.ref.name": name }),
    ...blobs(top, manifestOf("amd64"), configOf("amd64"), layer),
  };
}

function tarOf(files: Files): Buffer {
  const folder = mkdtempSync(join(root, "tar-"));
  for (const [name, bytes] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), bytes);
  }
  return execFileSync("tar", ["-cf", "-", "."], { cwd: folder });
}

/** Its first piece is one byte, as from a slow pipe. */
const streamOf = (bytes: Buffer): Readable => Readable.from([bytes.subarray(0, 1), bytes.subarray(1)]);
const plain = tarOf(docker(["app:1"]));
const skippableFrame = Buffer.from("502a4d1801000000ff", "hex");

it.each<readonly [string, Buffer]>([
  ["nothing", plain],
  ["gzip", gzipSync(plain)],
  ["zstd", zstdCompressSync(plain)],
  [
    "zstd in frames",
    Buffer.concat([skippableFrame, zstdCompressSync(plain.subarray(0, 700)), zstdCompressSync(plain.subarray(700))]),
  ],
  ...["xz", "bzip2", "lz4"]
    .filter((program) => findProgram(program) !== undefined)
    .map((program) => [program, execFileSync(program, ["-c"], { input: plain })] as const),
])("stores an archive that is compressed with %s", async (_, bytes) => {
  const { names, digest } = await loadArchive(good, streamOf(bytes));
  expect(names).toEqual(["docker.io/library/app:1"]);
  expect(readFileSync(archivePath(good, digest)).equals(plain)).toBe(true);
});

it("stores compressed layers, and an index with the content of only one platform", async () => {
  await loadArchive(good, streamOf(tarOf({ ...docker(["app:1"]), "l/layer.tar": gzipSync(layer) })));
  const files = oci("example.test/app:2", indexOf([manifestOf("arm64"), manifestOf("amd64")]));
  const stored = await loadArchive(good, streamOf(tarOf(files)));
  expect(stored).toMatchObject({ names: ["example.test/app:2"], architectures: ["amd64"] });
});

it.each([docker(null), oci("")])("names an image that was saved by its digest", async (files) => {
  const { digest } = await loadArchive(good, streamOf(tarOf(files)), { name: `app:1@${digestOf("")}` });
  const again = await loadArchive(good, streamOf(readFileSync(archivePath(good, digest))));
  expect(again).toMatchObject({ digest, names: [`docker.io/library/app@${digestOf("")}`] });
});

it.each<[string, Buffer, LoadOptions?]>([
  ["not a complete tar file", readFileSync(import.meta.filename)],
  ["not a complete tar file", plain.subarray(0, 1_100)],
  ["cannot store the archive", Buffer.concat([zstdCompressSync(plain), Buffer.from("trailing text")])],
  ["holds no image", tarOf({ notes: "1" })],
  ["has no name", tarOf(oci("latest"))],
  ["not a valid image name", tarOf(oci("--all/x"))],
  ["is damaged", tarOf({ ...docker(["a:1"]), "l/layer.tar": "other bytes" })],
  ["is damaged", tarOf({ ...oci("a:1"), [Object.keys(blobs(layer)).join()]: "other bytes" })],
  ['lacks "gone.json"', tarOf({ "manifest.json": '[{"Config":"gone.json","RepoTags":["a:1"]}]' })],
  [
    "not a container image",
    tarOf(oci("a:1", manifestOf("amd64", "application/vnd.cncf.helm.chart.content.v1.tar+gzip"))),
  ],
  ['for ["linux/arm64"], and the nodes are amd64', tarOf(docker(["a:1"], "arm64")), { architectures: ["amd64"] }],
])("rejects: %s", async (message, bytes, options) => {
  await expect(loadArchive(bad, streamOf(bytes), options)).rejects.toThrow(message);
  expect(readdirSync(bad)).toEqual([]);
});

it("rejects a copy that differs from the original", async () => {
  await expect(storeCopy(bad, streamOf(plain), "0".repeat(64))).rejects.toThrow("digest differs");
});
