// `npm run deb`: builds keelson_VERSION_ARCH.deb from this checkout, without root. The same sources give the same bytes.
import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { type Architecture, architectureHere } from "@keelson/images";
import { checkout } from "../installed-files.ts";
import { sbom } from "../sbom.ts";
import { listChecksum } from "./checksums.ts";
import { stagePackage } from "./stage-package.ts";

const help = `Usage: npm run deb -- [flags]
Builds a Debian package of this checkout, and lists it in SHA256SUMS beside it.

  --out DIR           output directory (default: the current one)
  --arch NAME         amd64 or arm64 (default: this machine's); npm downloads the binaries of the other one
  --sbom              also write the package's bill of materials, as keelson_VERSION_ARCH.cdx.json
  --compression KIND  xz, gzip, zstd or none (default: xz)
  --built             use the existing dist/ instead of building it

DEBFULLNAME and DEBEMAIL name the maintainer, SOURCE_DATE_EPOCH the date of its files (default: that of the last commit).
`;

const { values } = parseArgs({
  options: {
    out: { type: "string", default: "." },
    compression: { type: "string", default: "xz" },
    arch: { type: "string", default: architectureHere() },
    sbom: { type: "boolean", default: false },
    built: { type: "boolean", default: false },
    help: { type: "boolean", short: "h" },
  },
});

if (values.help === true) process.stdout.write(help);
else if (values.arch === "amd64" || values.arch === "arm64") build(values.arch);
else throw new Error("--arch must be amd64 or arm64");

function build(architecture: Architecture): void {
  mkdirSync(values.out, { recursive: true });
  if (!values.built) run(process.execPath, join(checkout, "deploy/package/main.ts"));
  const { version } = JSON.parse(readFileSync(join(checkout, "package.json"), "utf8")) as { readonly version: string };
  const epoch = sourceDate();
  const folder = mkdtempSync(join(tmpdir(), "keelson-deb-"));
  try {
    const release = { version, date: new Date(Number(epoch) * 1_000), architecture };
    stagePackage(folder, release);
    const file = resolve(values.out, `keelson_${version}_${architecture}.deb`);
    process.env["SOURCE_DATE_EPOCH"] = epoch;
    run("dpkg-deb", "--root-owner-group", `-Z${values.compression}`, "--build", folder, file);
    listChecksum(file);
    if (values.sbom) writeFileSync(file.replace(/deb$/, "cdx.json"), sbom(release));
    process.stdout.write(`${file}\n`);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** The timestamp of every file in the package, in seconds. */
function sourceDate(): string {
  const given = process.env["SOURCE_DATE_EPOCH"] ?? "";
  if (given !== "") return given;
  const words = ["-C", checkout, "log", "-1", "--format=%ct"];
  try {
    return execFileSync("git", words, { encoding: "utf8", stdio: ["ignore", "pipe", "ignore"] }).trim();
  } catch (error) {
    throw new Error("this is not a git checkout: set SOURCE_DATE_EPOCH to the date of the sources", {
      cause: error,
    });
  }
}

function run(command: string, ...args: readonly string[]): void {
  const { status, error } = spawnSync(command, args, { stdio: ["ignore", 2, 2] });
  if (status !== 0) throw new Error(`${command} failed`, { cause: error });
}
