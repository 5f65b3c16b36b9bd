// What is in the images of Keelson's own programs: Node, the modules, the built JavaScript, and a command for each program.
// There is no shell in them.
import { readFileSync } from "node:fs";
import { dirname } from "node:path";
import { memorySettings } from "@keelson/adapters/memory";
import {
  type Architecture,
  directory,
  file,
  type Image,
  nodeRuntimeFiles,
  program,
  type TarEntry,
} from "@keelson/images";
import { installedCommands, installedFiles, installedHooks, installedNode } from "../installed-files.ts";

const home = "usr/lib/keelson";
const searchPath = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
/** The store's client, peer, and health and metrics ports. */
const storePorts = { "2379/tcp": {}, "2380/tcp": {}, "2381/tcp": {} };

/** By name of their archives. */
export function productImages(
  prefix: string,
  version: string,
  architecture: Architecture,
): Readonly<Record<string, Image>> {
  const installed = installedFiles().filter(({ path }) => path !== installedNode);
  const addons = installed.map(({ source }) => source).filter((source) => source.endsWith(".node"));
  const files = installed.map(({ path, source }) => file(`${home}/${path}`, readFileSync(source)));
  const isModule = ({ path }: TarEntry): boolean => path.startsWith(`${home}/node_modules/`);
  // The layers that change least come first, so that they are shared between images.
  const layers = [
    [...nodeRuntimeFiles(addons), ...systemFiles],
    withFolders(files.filter(isModule)),
    withFolders([...files.filter((entry) => !isModule(entry)), ...commands()]),
  ];
  const Env = [searchPath];
  const { nodeFlags, env } = memorySettings.store;
  const storeVariables = Object.entries({ ...env, NODE_OPTIONS: nodeFlags.join(" ") });
  const storeEnv = [searchPath, ...storeVariables.map(([name, value]) => `${name}=${value}`)];
  return {
    keelson: { reference: `${prefix}/keelson:${version}`, architecture, layers, config: { Cmd: ["keelson"], Env } },
    "keelson-store": {
      reference: `${prefix}/keelson-store:${version}`,
      architecture,
      layers,
      config: { Entrypoint: ["/usr/bin/keelson-store"], Env: storeEnv, ExposedPorts: storePorts },
    },
  };
}

const systemFiles = [
  directory("etc"),
  file("etc/passwd", "root:x:0:0:root:/root:/sbin/nologin\nnobody:x:65534:65534:nobody:/:/sbin/nologin\n"),
  file("etc/group", "root:x:0:\nnogroup:x:65534:\n"),
  // Resolve names from /etc/hosts first, as usual.
  file("etc/nsswitch.conf", "hosts: files dns\n"),
  directory("tmp", 0o1777),
];

/** The commands are Node.js scripts, since the images have no shell. */
function commands(): readonly TarEntry[] {
  return Object.entries(installedCommands()).map(([name, script]) => {
    const modules = JSON.stringify([installedHooks, script].map((path) => `file:///${home}/${path}`));
    return program(
      `usr/bin/${name}`,
      `#!/bin/node\nconst [hooks, main] = ${modules};\nimport(hooks).then(() => import(main));\n`,
    );
  });
}

function withFolders(entries: readonly TarEntry[]): readonly TarEntry[] {
  const folders = new Set<string>();
  for (const { path } of entries)
    for (let folder = dirname(path); folder !== "." && !folders.has(folder); folder = dirname(folder))
      folders.add(folder);
  return [...[...folders].sort().map((path) => directory(path)), ...entries];
}
