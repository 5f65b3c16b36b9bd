// Adds to dist/ what only the npm package needs: its third-party modules, and Node.js for a system that has an older one.
// README.md says why npm installs neither.
import { copyFileSync, existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { brotliCompressSync, constants } from "node:zlib";
import { type Architecture, architectureHere } from "@keelson/images";
import { checkout, cpuOf, lockedModules, moduleName } from "./architectures.ts";
import { moduleFiles, nodeFolder } from "./installed-files.ts";

/** Five seconds for 37 MB. The best quality saves a fifth of that, and takes minutes. */
const compression = { [constants.BROTLI_PARAM_QUALITY]: 5, [constants.BROTLI_PARAM_LGWIN]: 24 };

/** `output` is dist/. `KEELSON_PACKAGE_ARCH` chooses the architecture of its Node.js, by default this machine's. */
export function addNpmFiles(output: string): void {
  const { dependencies = {} } = lockedModules.get("") ?? {};
  for (const { path, source, folder } of moduleFiles(architectureHere())) {
    // npm installs these, because each platform has its own.
    if (lockedModules.get(folder)?.cpu !== undefined || Object.hasOwn(dependencies, moduleName(folder))) continue;
    copy(source, join(output, path));
  }
  if (process.platform !== "linux") return;
  const architecture = process.env["KEELSON_PACKAGE_ARCH"] ?? architectureHere();
  if (architecture !== "amd64" && architecture !== "arm64")
    throw new Error("KEELSON_PACKAGE_ARCH must be amd64 or arm64");
  addNode(join(output, "node"), architecture);
}

/** deploy/bootstrap/packed-node.cjs unpacks it. */
function addNode(folder: string, architecture: Architecture): void {
  const platform = `linux-${cpuOf(architecture)}`;
  const name = `node-${lockedModules.get(`node_modules/node-${platform}`)?.version}-${platform}.br`;
  const cached = join(checkout, ".cache", name);
  if (!existsSync(cached)) {
    const binary = readFileSync(join(nodeFolder(architecture), "bin/node"));
    mkdirSync(dirname(cached), { recursive: true });
    // An interrupted build must not leave half an archive for the next one.
    writeFileSync(`${cached}.${process.pid}`, brotliCompressSync(binary, { params: compression }));
    renameSync(`${cached}.${process.pid}`, cached);
  }
  copy(cached, join(folder, name));
  copy(join(nodeFolder(architecture), "LICENSE"), join(folder, "LICENSE"));
}

function copy(source: string, target: string): void {
  mkdirSync(dirname(target), { recursive: true });
  copyFileSync(source, target);
}
