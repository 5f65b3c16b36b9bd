// Debian packages of releases that do not exist yet: this checkout's, with another version and perhaps a defect.
import { execFileSync } from "node:child_process";
import { appendFileSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { productVersion } from "@keelson/base";

const programs = "usr/lib/keelson/dist/programs";

/** Code that runs first in a program. Both pass every check before the restart. */
const defects = {
  "agent cannot start": [
    "cli.mjs",
    'if (process.argv.join(" ").includes(" machine run")) throw new Error("planted defect");',
  ],
  "kubelet crashes on workers": [
    "kubelet.mjs",
    'if (process.argv.some((word) => word.includes("bootstrap-kubelet"))) throw new Error("planted defect");',
  ],
} as const;

export class LaterReleases {
  readonly #folder: string;
  readonly #base: string;

  /** `base`: a package of this checkout. */
  constructor(folder: string, base: string) {
    mkdirSync(folder, { recursive: true });
    this.#folder = folder;
    this.#base = base;
  }

  /** Returns its path. SHA256SUMS beside it lists it. */
  build(version: string, defect?: keyof typeof defects): string {
    const [tree, name] = [join(this.#folder, version), `keelson_${version}.deb`];
    execFileSync("dpkg-deb", ["--raw-extract", this.#base, tree]);
    const edit = (path: string, change: (text: string) => string): void =>
      writeFileSync(join(tree, path), change(readFileSync(join(tree, path), "utf8")));
    edit("DEBIAN/control", (text) => text.replace(/^Version: .*$/m, `Version: ${version}`));
    const constant = new RegExp(`(productVersion[$\\d]* = )"${productVersion}"`, "g");
    for (const path of globSync([`${programs}/**/*.mjs`, "usr/lib/keelson/dist/**/version.js"], { cwd: tree }))
      edit(path, (text) => text.replaceAll(constant, `$1"${version}"`));
    if (defect !== undefined) edit(join(programs, defects[defect][0]), (text) => `${defects[defect][1]}\n${text}`);
    execFileSync("dpkg-deb", ["-Znone", "--build", tree, name], { cwd: this.#folder });
    rmSync(tree, { recursive: true });
    appendFileSync(join(this.#folder, "SHA256SUMS"), execFileSync("sha256sum", [name], { cwd: this.#folder }));
    return join(this.#folder, name);
  }
}
