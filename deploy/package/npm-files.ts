// Adds to dist/ what only the npm package needs: its third-party modules. README.md says why npm does not install them.
import { copyFileSync, mkdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { architectureHere } from "@keelson/images";
import { lockedModules, moduleName } from "./architectures.ts";
import { moduleFiles } from "./installed-files.ts";

/** `output` is dist/. */
export function addNpmFiles(output: string): void {
  const { dependencies = {} } = lockedModules.get("") ?? {};
  for (const { path, source, folder } of moduleFiles(architectureHere())) {
    // npm installs these, because each platform has its own.
    if (lockedModules.get(folder)?.cpu !== undefined || Object.hasOwn(dependencies, moduleName(folder))) continue;
    mkdirSync(dirname(join(output, path)), { recursive: true });
    copyFileSync(source, join(output, path));
  }
}
