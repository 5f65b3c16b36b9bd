// The layers of the architecture: which packages may import which, and the third-party libraries that each may use.
// layers.test.ts enforces this table.

export type PackageRule = {
  readonly layer: number;
  /** Workspace packages of the same layer that may be imported, with the reason in the comment beside it. */
  readonly sameLayer?: readonly string[];
  /** Third-party modules and `node:` built-ins. */
  readonly libraries?: readonly (string | RegExp)[];
};

/** By folder; the longest matching prefix counts. */
export const packageRules: Readonly<Record<string, PackageRule>> = {
  "libs/base": { layer: 0 },
  "libs/ports": { layer: 0, sameLayer: ["@keelson/base"] },
  "libs/wire": { layer: 1, libraries: ["msgpackr/pack"] },
  "libs/wire/gen": { layer: 6, libraries: ["protobufjs", /^node:/] },
  // Objects have a protobuf form too.
  "libs/api": { layer: 1, sameLayer: ["@keelson/wire"], libraries: ["yaml", "re2js"] },
  "libs/api/gen": { layer: 6, libraries: [/^node:/] },
  // Random objects for its property tests.
  "libs/api/testing": { layer: 6, libraries: ["fast-check"] },
  // Its libraries know quantities, names and durations.
  "libs/cel": { layer: 1, sameLayer: ["@keelson/api"], libraries: ["re2js"] },
  "libs/raft": { layer: 2 },
  "libs/wal": { layer: 2 },
  "libs/mvcc": { layer: 2 },
  "libs/bolt": { layer: 2 },
  // etcd's semantics are defined over the multi-version store, and its backups are files of bolt.
  "libs/etcd": { layer: 2, sameLayer: ["@keelson/mvcc", "@keelson/bolt"] },
  // Harness and reference model of its tests.
  "libs/etcd/test": { layer: 6, libraries: [/^node:/, "fast-check", "vitest"] },
  "libs/eventlog": { layer: 2 },
  "libs/rest": { layer: 2 },
  "libs/scheduling": { layer: 2 },
  "libs/controllers": { layer: 2 },
  "libs/pods": { layer: 2 },
  "libs/http2": { layer: 2 },
  "libs/netrules": { layer: 2 },
  // Decides over users and objects as the verbs know them.
  "libs/admission": { layer: 2, sameLayer: ["@keelson/rest"] },
  "libs/audit": { layer: 2, sameLayer: ["@keelson/rest"] },
  "libs/fairness": { layer: 2, sameLayer: ["@keelson/rest"] },
  // Random clusters, an nft interpreter and a reference model for its tests.
  "libs/netrules/testing": { layer: 6, libraries: ["fast-check"] },
  "libs/dns": { layer: 2 },
  "libs/streams": { layer: 2 },
  // Patterns of schemas are Go's regular expressions, which run in linear time.
  "libs/crd": { layer: 2, libraries: ["re2js"] },
  "libs/process": { layer: 3, libraries: ["yaml"] },
  "libs/relay": { layer: 3 },
  "libs/lifecycle": { layer: 3 },
  "libs/logs": { layer: 3, libraries: ["re2js"] },
  // Loops have lifetimes, and controllers read what the feeds bring.
  "libs/replication": { layer: 3, sameLayer: ["@keelson/process"] },
  "libs/feeds": { layer: 3, sameLayer: ["@keelson/process"] },
  "libs/control": { layer: 3, sameLayer: ["@keelson/process", "@keelson/process/yaml", "@keelson/feeds"] },
  "libs/history": { layer: 3, sameLayer: ["@keelson/feeds"] },
  "libs/adapters": {
    layer: 4,
    libraries: [
      /^node:/,
      /^@peculiar\/asn1-/,
      /^@noble\/ciphers\//,
      "@grpc/grpc-js",
      "protobufjs/light.js",
      "bcrypt",
      "jose",
      "koffi",
      "lmdb",
      "nats",
      /^@opentelemetry\//,
    ],
  },
  // The Raft groups and candidates of their tests.
  "libs/replication/test": { layer: 6, libraries: ["vitest"] },
  "libs/control/test": { layer: 6, libraries: ["vitest"] },
  // Certificates for its tests.
  "libs/adapters/test": { layer: 6, libraries: [/^node:/, "@peculiar/x509", "reflect-metadata", "vitest"] },
  "libs/sim": { layer: 4 },
  // What `keelson up` and `keelson init` share. Like the adapters, they use Node directly.
  "libs/supervisor": {
    layer: 4,
    sameLayer: ["@keelson/adapters/node", "@keelson/adapters/node-http", "@keelson/adapters/telemetry"],
    libraries: [/^node:/, "rolldown"],
  },
  "libs/pki": {
    layer: 4,
    sameLayer: ["@keelson/adapters/whole-file"],
    libraries: [/^node:/, "yaml", "jose", "@peculiar/x509", "reflect-metadata"],
  },
  "libs/backup": { layer: 4, sameLayer: ["@keelson/adapters/http1-pool"], libraries: [/^node:/, "aws4fetch"] },
  "libs/components": {
    layer: 4,
    sameLayer: ["@keelson/supervisor", "@keelson/pki", "@keelson/adapters/whole-file"],
    libraries: [/^node:/],
  },
  // For programs of others: the store's client with the adapters it needs.
  "libs/client": { layer: 6, libraries: [/^node:/] },
  // The names of the first release, for programs of others.
  "libs/runtime": { layer: 6 },
  services: { layer: 5 },
  // Real packets through its rules.
  "services/kubelet/test": { layer: 6, libraries: [/^node:/, "fast-check"] },
  "services/kube-proxy/proof": { layer: 6, libraries: [/^node:/, "vitest"] },
  "services/ingress": { layer: 5, libraries: ["re2js"] },
  "services/cli": { layer: 6, libraries: [/^node:/] },
  "deploy/images": { layer: 6, libraries: [/^node:/] },
  "libs/dashboard": { layer: 6, libraries: [/^node:/, "ws", "rolldown"] },
  // What runs in the browser.
  "libs/dashboard/web": {
    layer: 6,
    libraries: [/^(?:react|react-dom\/client|wouter|cmdk|uplot)$/, /^@(?:codemirror|lezer|tanstack|xterm)\//],
  },
  "libs/local": { layer: 6, libraries: [/^node:/] },
  "libs/machine": { layer: 6, libraries: [/^node:/, "yaml"] },
  "deploy/package": { layer: 6, libraries: [/^node:/] },
  test: { layer: 6, libraries: [/.*/] },
  chaos: { layer: 6, libraries: [/.*/] },
};

/** Workspace packages by name, for the direction check. */
export const packageFolders: Readonly<Record<string, string>> = {
  "@keelson/images": "deploy/images",
};

export function folderOfPackage(name: string): string {
  const [short = ""] = name.replace("@keelson/", "").split("/");
  const known = packageFolders[`@keelson/${short}`];
  if (known !== undefined) return known;
  return short.startsWith("service-") ? `services/${short.slice("service-".length)}` : `libs/${short}`;
}

export function packageOf(path: string): { readonly folder: string; readonly rule: PackageRule } | undefined {
  const prefix = Object.keys(packageRules)
    .filter((folder) => path === folder || path.startsWith(`${folder}/`))
    .sort((a, b) => b.length - a.length)[0];
  return prefix === undefined ? undefined : { folder: prefix, rule: packageRules[prefix] as PackageRule };
}
