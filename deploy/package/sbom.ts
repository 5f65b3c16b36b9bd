// The software bill of materials of an installation, in CycloneDX 1.5: Node.js with the libraries that it contains, the
// modules that are shipped, and those that are bundled into the dashboard.
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Architecture } from "@keelson/images";
import { checkout, lockedModules, moduleName } from "./architectures.ts";
import { installedModules, nodeFolder } from "./installed-files.ts";

/** The folders of the dashboard's libraries, as main.ts has its build list them. */
export const dashboardModulesFile = "dist/dashboard-modules.json";
/** Entries of `process.versions` that are no software. */
const interfaceVersions = ["node", "modules", "napi", "unicode"];

export function sbom({
  version,
  date,
  architecture,
}: {
  readonly version: string;
  readonly date: Date;
  readonly architecture: Architecture;
}): string {
  const bundled = JSON.parse(readFileSync(join(checkout, dashboardModulesFile), "utf8")) as readonly string[];
  const modules = [...installedModules(architecture).map(({ folder }) => folder), ...bundled].map(moduleComponent);
  const components = [nodeComponent(), ...new Map(modules.map((one) => [one.purl, one])).values()];
  const purl = `pkg:deb/keelson/keelson@${version}?arch=${architecture}`;
  const product = {
    type: "application",
    "bom-ref": purl,
    name: "keelson",
    version,
    purl,
    licenses: [{ expression: "Apache-2.0" }],
  };
  const document = {
    bomFormat: "CycloneDX",
    specVersion: "1.5",
    version: 1,
    metadata: { timestamp: date.toISOString(), component: product },
    components,
    dependencies: [{ ref: purl, dependsOn: components.map((component) => component.purl) }],
  };
  return `${JSON.stringify(document, undefined, 2)}\n`;
}

function moduleComponent(folder: string) {
  const locked = lockedModules.get(folder);
  if (locked === undefined) throw new Error(`${folder} is not in package-lock.json`);
  const { version, license, integrity = "" } = locked;
  const [, sha512] = integrity.split("sha512-");
  const purl = `pkg:npm/${moduleName(folder).replace("@", "%40")}@${version}`;
  return {
    type: "library",
    "bom-ref": purl,
    name: moduleName(folder),
    version,
    purl,
    ...(license !== undefined && { licenses: [{ expression: license }] }),
    ...(sha512 !== undefined && {
      hashes: [{ alg: "SHA-512", content: Buffer.from(sha512, "base64").toString("hex") }],
    }),
  };
}

/** Every architecture has the same release, so this machine's binary answers for all. */
function nodeComponent() {
  const printed = execFileSync(join(nodeFolder(), "bin/node"), ["-p", "JSON.stringify(process.versions)"], {
    encoding: "utf8",
  });
  const versions = JSON.parse(printed) as NodeJS.ProcessVersions;
  const purl = `pkg:generic/node@${versions.node}`;
  return {
    type: "application",
    "bom-ref": purl,
    name: "node",
    version: versions.node,
    purl,
    cpe: `cpe:2.3:a:nodejs:node.js:${versions.node}:*:*:*:*:*:*:*`,
    licenses: [{ expression: "MIT" }],
    components: Object.entries(versions)
      .filter(([name, version]) => version && !interfaceVersions.includes(name))
      .map(([name, version]) => ({ type: "library", name, version })),
  };
}
