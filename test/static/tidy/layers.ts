// The layers of the architecture: which packages may import which, and the third-party libraries that each may use.
// layers.test.ts enforces this table.
import { globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { repository } from "./sources.ts";

export type PackageRule = {
  readonly layer: number;
  /** Workspace packages of the same layer that may be imported, with the reason in the comment beside it. */
  readonly sameLayer?: readonly string[];
  /** Third-party modules and `node:` built-ins. */
  readonly libraries?: readonly (string | RegExp)[];
};

/** By folder; the longest matching prefix counts. */
export const packageRules: Readonly<Record<string, PackageRule>> = {
  "libs/platform/base": { layer: 0 },
  "libs/platform/ports": { layer: 0, sameLayer: ["@keelson/base"] },
  "libs/platform/wire": { layer: 1, libraries: ["msgpackr/pack", "protobufjs/light.js"] },
  "libs/platform/wire/gen": { layer: 6, libraries: ["protobufjs", /^node:/] },
  // Objects have a protobuf form too.
  "libs/kubernetes/api": { layer: 1, sameLayer: ["@keelson/wire"], libraries: ["yaml", "re2js"] },
  "libs/kubernetes/api/gen": { layer: 6, libraries: [/^node:/] },
  // Random objects for its property tests.
  "libs/kubernetes/api/testing": { layer: 6, libraries: ["fast-check"] },
  // Its libraries know quantities, names and durations.
  "libs/kubernetes/cel": { layer: 1, sameLayer: ["@keelson/api"], libraries: ["re2js"] },
  "libs/store/raft": { layer: 2 },
  "libs/store/wal": { layer: 2 },
  "libs/store/mvcc": { layer: 2, libraries: ["tinyqueue"] },
  "libs/store/bolt": { layer: 2 },
  // etcd's semantics are defined over the multi-version store, and its backups are files of bolt.
  "libs/store/etcd": { layer: 2, sameLayer: ["@keelson/mvcc", "@keelson/bolt"], libraries: ["tinyqueue"] },
  // Harness and reference model of its tests.
  "libs/store/etcd/test": { layer: 6, libraries: [/^node:/, "fast-check", "vitest"] },
  "libs/store/eventlog": { layer: 2 },
  "libs/apiserver/rest": { layer: 2 },
  "libs/kubernetes/scheduling": { layer: 2, libraries: ["tinyqueue", "lru-cache"] },
  "libs/kubernetes/controllers": { layer: 2 },
  "libs/node/pods": { layer: 2 },
  // It asks the scheduler's filters, admission and the network rules why they reject something.
  "libs/history/findings": {
    layer: 2,
    sameLayer: [
      "@keelson/scheduling",
      "@keelson/admission",
      "@keelson/netrules",
      "@keelson/rest",
      "@keelson/reachability",
    ],
  },
  // Clusters and checks for its tests.
  "libs/history/findings/testing": { layer: 6, libraries: ["vitest"] },
  "libs/platform/http2": { layer: 2 },
  "libs/node/reachability": { layer: 2 },
  // Rules and records leave out the endpoints on unreachable nodes.
  "libs/node/netrules": { layer: 2, sameLayer: ["@keelson/reachability"] },
  // Decides over users and objects as the verbs know them.
  "libs/apiserver/admission": { layer: 2, sameLayer: ["@keelson/rest"] },
  "libs/apiserver/audit": { layer: 2, sameLayer: ["@keelson/rest"] },
  "libs/apiserver/fairness": { layer: 2, sameLayer: ["@keelson/rest"] },
  // A simulated network for its tests.
  "libs/node/reachability/testing": { layer: 6 },
  // Random clusters, an nft interpreter and a reference model for its tests.
  "libs/node/netrules/testing": { layer: 6, libraries: ["fast-check"] },
  "libs/node/dns": { layer: 2, sameLayer: ["@keelson/reachability"] },
  "libs/node/streams": { layer: 2 },
  // Patterns of schemas are Go's regular expressions, which run in linear time.
  "libs/apiserver/crd": { layer: 2, libraries: ["re2js"] },
  "libs/platform/process": { layer: 3, libraries: ["yaml"] },
  "libs/store/archive": { layer: 3 },
  "libs/node/stream-proxy": { layer: 3 },
  "libs/installer/lifecycle": { layer: 3, libraries: [/^semver\//] },
  "libs/node/logs": { layer: 3, libraries: ["re2js", "tinyqueue"] },
  // It reads responses as the API client does.
  "libs/node/avoided-nodes": { layer: 3, sameLayer: ["@keelson/process", "@keelson/control/response-body"] },
  // Loops have lifetimes, and controllers read what the event log brings.
  "libs/store/replication": { layer: 3, sameLayer: ["@keelson/process"] },
  "libs/store/etcd-client": { layer: 3, sameLayer: ["@keelson/process"] },
  "libs/store/eventlog-loops": { layer: 3, sameLayer: ["@keelson/process", "@keelson/etcd-client"] },
  "libs/kubernetes/control": {
    layer: 3,
    sameLayer: ["@keelson/process", "@keelson/process/yaml", "@keelson/etcd-client", "@keelson/eventlog-loops"],
    libraries: ["tinyqueue"],
  },
  "libs/kubernetes/control/src/on-node": {
    layer: 4,
    sameLayer: [
      "@keelson/adapters/event-bus",
      "@keelson/adapters/http-client",
      "@keelson/adapters/lifelines",
      "@keelson/adapters/node",
      "@keelson/adapters/traced-http-client",
    ],
    libraries: [/^node:/],
  },
  // It implements the API client's interface.
  "libs/apiserver/memory-api": { layer: 3, sameLayer: ["@keelson/control"] },
  // The client of its API is built on the API client.
  "libs/history/history": {
    layer: 3,
    sameLayer: ["@keelson/etcd-client", "@keelson/control"],
    libraries: ["tinyqueue"],
  },
  // These three read the history.
  "libs/history/change-feed": {
    layer: 3,
    sameLayer: ["@keelson/etcd-client", "@keelson/control", "@keelson/history", "@keelson/history/client"],
  },
  "libs/history/undo": { layer: 3, sameLayer: ["@keelson/history"] },
  "libs/history/why": {
    layer: 3,
    sameLayer: ["@keelson/control", "@keelson/history", "@keelson/history/client", "@keelson/history/redaction"],
  },
  // It reads with the API client, and writes what the history reads.
  "libs/history/recorder": {
    layer: 3,
    sameLayer: ["@keelson/etcd-client", "@keelson/control", "@keelson/history", "@keelson/history/redaction"],
  },
  "libs/platform/adapters": {
    layer: 4,
    libraries: [
      /^node:/,
      /^@peculiar\/asn1-/,
      /^@noble\/ciphers\//,
      "@grpc/grpc-js",
      "@node-rs/crc32",
      "bcrypt",
      "jose",
      "koffi",
      "lmdb",
      "nats",
      /^@opentelemetry\//,
    ],
  },
  // The Raft groups and candidates of their tests.
  "libs/store/replication/test": { layer: 6, libraries: ["vitest"] },
  "libs/kubernetes/control/test": { layer: 6, libraries: ["vitest"] },
  "libs/history/change-feed/test": { layer: 6, libraries: [] },
  // Certificates for its tests.
  "libs/platform/adapters/test": { layer: 6, libraries: [/^node:/, "@peculiar/x509", "reflect-metadata", "vitest"] },
  "libs/platform/sim": { layer: 4, libraries: ["tinyqueue"] },
  // It decodes with Node's Buffer.
  "libs/history/why/src/dump": { layer: 4 },
  // What `keelson up` and `keelson init` share. Like the adapters, they use Node directly.
  "libs/installer/supervisor": {
    layer: 4,
    sameLayer: [
      "@keelson/adapters/node",
      "@keelson/adapters/node-http",
      "@keelson/adapters/telemetry",
      "@keelson/adapters/whole-file",
    ],
    libraries: [/^node:/, "rolldown"],
  },
  "libs/kubernetes/pki": {
    layer: 4,
    sameLayer: ["@keelson/adapters/whole-file"],
    libraries: [/^node:/, "yaml", "jose", "@peculiar/x509", "reflect-metadata", "lru-cache"],
  },
  "libs/installer/backup": {
    layer: 4,
    sameLayer: [
      "@keelson/adapters/directories",
      "@keelson/adapters/http1-pool",
      "@keelson/adapters/ignored-directory",
      "@keelson/adapters/zstd",
    ],
    libraries: [/^node:/, "aws4fetch", "@rgrove/parse-xml"],
  },
  "libs/installer/components": {
    layer: 4,
    sameLayer: [
      "@keelson/supervisor",
      "@keelson/pki",
      "@keelson/adapters/bcrypt-hash",
      "@keelson/adapters/memory",
      "@keelson/adapters/node",
      "@keelson/adapters/whole-file",
    ],
    libraries: [/^node:/],
  },
  // For programs of others: the store's client with the adapters it needs.
  "libs/store/client": { layer: 6, libraries: [/^node:/] },
  "libs/history/change-feed/src/library": { layer: 6, libraries: [/^node:/] },
  services: { layer: 5 },
  // Real packets through its rules.
  "services/kubelet/test": { layer: 6, libraries: [/^node:/, "fast-check"] },
  "services/kube-proxy/proof": { layer: 6, libraries: [/^node:/, "vitest"] },
  "services/store": { layer: 5, libraries: ["lru-cache"] },
  "services/ingress": { layer: 5, libraries: ["re2js"] },
  "services/cli": { layer: 6, libraries: [/^node:/, "yauzl"] },
  "services/cli/src/mcp": { layer: 6, libraries: [/^node:/, /^@modelcontextprotocol\/server/, "zod"] },
  "libs/installer/images": { layer: 6, libraries: [/^node:/] },
  "services/dashboard": { layer: 6, libraries: [/^node:/, "ws", "rolldown"] },
  // What runs in the browser.
  "services/dashboard/web": {
    layer: 6,
    libraries: [/^(?:react|react-dom\/client|wouter|cmdk|uplot)$/, /^@(?:codemirror|lezer|tanstack|xterm)\//],
  },
  // Runs the API server, the controllers and the scheduler in one process.
  "libs/preview/plan": { layer: 6, libraries: [/^node:/, "diff"] },
  "libs/installer/local": { layer: 6, libraries: [/^node:/] },
  "libs/installer/machine": { layer: 6, libraries: [/^node:/, "yaml", "lru-cache"] },
  "libs/testing": { layer: 6, libraries: [/^node:/] },
  "deploy/package": { layer: 6, libraries: [/^node:/, "rolldown"] },
  test: { layer: 6, libraries: [/.*/] },
  chaos: { layer: 6, libraries: [/.*/] },
};

const folders = new Map(
  globSync("{libs/*,services}/*/package.json", { cwd: repository }).map((path) => {
    const { name } = JSON.parse(readFileSync(join(repository, path), "utf8")) as { readonly name: string };
    return [name, dirname(path)];
  }),
);

/** The folder of the workspace package that an import names. Empty if there is none. */
export function folderOfPackage(specifier: string): string {
  return folders.get(specifier.split("/").slice(0, 2).join("/")) ?? "";
}

/** The file that an import of a workspace package names. Empty if there is none. */
export function fileOfEntry(specifier: string): string {
  const folder = folderOfPackage(specifier);
  if (folder === "") return "";
  const { exports } = JSON.parse(readFileSync(join(repository, folder, "package.json"), "utf8")) as {
    readonly exports: Readonly<Record<string, string>>;
  };
  const file = exports[specifier.replace(/^@keelson\/[^/]+/, ".")];
  return file === undefined ? "" : join(folder, file);
}

/** `libs/SUBSYSTEM/NAME`, `services/NAME`, or the first two parts of any other path. */
export function packageRoot(path: string): string {
  return path.split("/", path.startsWith("libs/") ? 3 : 2).join("/");
}

export function packageOf(path: string): { readonly folder: string; readonly rule: PackageRule } | undefined {
  const prefix = Object.keys(packageRules)
    .filter((folder) => path === folder || path.startsWith(`${folder}/`))
    .sort((a, b) => b.length - a.length)[0];
  return prefix === undefined ? undefined : { folder: prefix, rule: packageRules[prefix] as PackageRule };
}
