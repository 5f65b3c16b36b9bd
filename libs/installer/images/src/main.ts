// `node libs/installer/images/src/main.ts [--out DIR] [NAME…]`: builds the images and prints reference and archive of each.
import { parseArgs } from "node:util";
import { messageOf } from "@keelson/base";
import { ensureImages, imageNames, type ImageName } from "./mod.ts";

const help = `Usage: node libs/installer/images/src/main.ts [--out DIR] [NAME…]
Builds images (${imageNames.join(", ")}; default: all) into DIR (default: .keelson/images).
Import one with: ctr -n k8s.io images import ARCHIVE
`;

try {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { out: { type: "string", default: ".keelson/images" }, help: { type: "boolean", short: "h" } },
  });
  if (values.help === true) {
    process.stdout.write(help);
  } else {
    const names = positionals.length === 0 ? imageNames : positionals.map(parseName);
    for (const { reference, archive } of await ensureImages(values.out, names))
      process.stdout.write(`${reference}\t${archive}\n`);
  }
} catch (thrown) {
  process.stderr.write(`${messageOf(thrown)}\n`);
  process.exitCode = 1;
}

function parseName(text: string): ImageName {
  const name = imageNames.find((known) => known === text.toLowerCase());
  if (name === undefined) throw new Error(`unknown image ${text}; the images are ${imageNames.join(", ")}`);
  return name;
}
