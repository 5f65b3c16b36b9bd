// Proves that archives are whole OCI layouts whose digests hold, that equal content gives equal bytes, and that an image
// has the files and modes it was given, as the system's tar reads them.
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { directory, file, link, program, tar } from "./archive/tar.ts";
import { ensureImages } from "./ensure-images.ts";

const folder = mkdtempSync(join(tmpdir(), "keelson-images-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

test("a tar holds files, links and directories with their modes and nothing of the day or the owner", () => {
  const path = join(folder, "entries.tar");
  const deep = `${"folder/".repeat(25)}file`;
  const entries = [
    directory("a", 0o1777),
    program("a/run", "x".repeat(600)),
    file("a/b", ""),
    link("c", "a/run"),
    file(deep, ""),
  ];
  writeFileSync(path, Buffer.concat(tar(entries)));
  const list = execFileSync("tar", ["--numeric-owner", "-tvf", path], { encoding: "utf8", env: { TZ: "UTC" } });
  expect(list.replaceAll(/ +/g, " ").trim().split("\n")).toEqual([
    "drwxrwxrwt 0/0 0 1970-01-01 00:00 a/",
    "-rwxr-xr-x 0/0 600 1970-01-01 00:00 a/run",
    "-rw-r--r-- 0/0 0 1970-01-01 00:00 a/b",
    "lrwxrwxrwx 0/0 0 1970-01-01 00:00 c -> a/run",
    `-rw-r--r-- 0/0 0 1970-01-01 00:00 ${deep}`,
  ]);
});

test("an archive is an OCI layout: every digest and size is that of its blob", async () => {
  const [image] = await ensureImages(join(folder, "layout"), ["pause"]);
  execFileSync("tar", ["-xf", image?.archive as string, "-C", folder]);
  const [listed] = readJson("index.json").manifests;
  expect(listed.annotations).toEqual({ "io.containerd.image.name": "keelson.local/pause:1" });
  const manifest = readJson(blobPath(listed));
  const config = readJson(blobPath(manifest.config));
  // Layers are not compressed, so that the digest of the blob is that of the files too.
  expect(config.rootfs.diff_ids).toEqual(manifest.layers.map(({ digest }: Descriptor) => digest));
  for (const descriptor of [listed, manifest.config, ...manifest.layers] as Descriptor[]) {
    const bytes = readFileSync(join(folder, blobPath(descriptor)));
    expect(`sha256:${createHash("sha256").update(bytes).digest("hex")}`).toBe(descriptor.digest);
    expect(bytes.length).toBe(descriptor.size);
  }
});

test("the same image is built once, to the same bytes anywhere, and takes the place of its older version", async () => {
  const here = join(folder, "here");
  const [first] = await ensureImages(here, ["pause"]);
  const { ino } = statSync(first?.archive as string);
  const older = join(here, "pause-000000000000.tar");
  writeFileSync(older, "");
  expect(await ensureImages(here, ["pause"])).toEqual([first]);
  expect(statSync(first?.archive as string).ino).toBe(ino);

  rmSync(first?.archive as string);
  await ensureImages(here, ["pause"]);
  expect(existsSync(older)).toBe(false);
  const [elsewhere] = await ensureImages(join(folder, "elsewhere"), ["pause"]);
  expect(readFileSync(elsewhere?.archive as string)).toEqual(readFileSync(first?.archive as string));
  expect(readdirSync(here)).toHaveLength(1);
});

type Descriptor = { readonly digest: string; readonly size: number };

function blobPath({ digest }: Descriptor): string {
  return `blobs/${digest.replace(":", "/")}`;
}

function readJson(path: string) {
  return JSON.parse(readFileSync(join(folder, path), "utf8"));
}
