// `npm run images`: container images of Keelson's own programs, made without docker and without pulling anything.
import { spawnSync } from "node:child_process";
import { mkdirSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { architectureHere, ensureArchive } from "@keelson/images";
import { checkout } from "../installed-files.ts";
import { productImages } from "./product-images.ts";

const help = `Usage: npm run images -- [flags]
Builds images of this checkout for this machine's architecture, and prints the name and archive of each.
Load one with: docker load -i ARCHIVE, podman load -i ARCHIVE or ctr -n k8s.io images import ARCHIVE

  --out DIR       output directory (default: the current one)
  --prefix NAME   registry and repository prefix of the image names (default: keelson.local)
  --built         use the existing dist/ instead of building it
`;

const { values } = parseArgs({
  options: {
    out: { type: "string", default: "." },
    prefix: { type: "string", default: "keelson.local" },
    built: { type: "boolean", default: false },
    help: { type: "boolean", short: "h" },
  },
});

if (values.help === true) process.stdout.write(help);
else await build();

async function build(): Promise<void> {
  if (!values.built) {
    const { status } = spawnSync(process.execPath, [join(checkout, "deploy/package/main.ts")], { stdio: [0, 2, 2] });
    if (status !== 0) throw new Error("the sources could not be built");
  }
  const { version } = JSON.parse(readFileSync(join(checkout, "package.json"), "utf8")) as { readonly version: string };
  const out = resolve(values.out);
  mkdirSync(out, { recursive: true });
  for (const [name, image] of Object.entries(productImages(values.prefix, version, architectureHere())))
    process.stdout.write(`${image.reference}\t${await ensureArchive(out, name, image)}\n`);
}
