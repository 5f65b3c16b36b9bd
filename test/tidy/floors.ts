// The floors of the house: who may import whom, and which third-party packages each floor may use. The
// architecture's table, kept true by floors.test.ts.

export type Room = {
  readonly floor: number;
  /** Workspace packages of the same floor that may be imported, with the reason in the comment beside it. */
  readonly sameFloor?: readonly string[];
  /** Third-party modules and `node:` built-ins. */
  readonly libraries?: readonly (string | RegExp)[];
};

/** By folder; the longest matching prefix counts. */
export const rooms: Readonly<Record<string, Room>> = {
  "libs/base": { floor: 0 },
  "libs/ports": { floor: 0, sameFloor: ["@keelson/base"] },
  "libs/wire": { floor: 1, libraries: ["msgpackr/pack"] },
  "libs/wire/gen": { floor: 6, libraries: ["protobufjs", /^node:/] },
  // Objects have a protobuf form too.
  "libs/api": { floor: 1, sameFloor: ["@keelson/wire"], libraries: ["yaml", "re2js"] },
  "libs/api/gen": { floor: 6, libraries: [/^node:/] },
  // Random objects for its property tests.
  "libs/api/testing": { floor: 6, libraries: ["fast-check"] },
  // Its libraries know quantities, names and durations.
  "libs/cel": { floor: 1, sameFloor: ["@keelson/api"], libraries: [/^@marcbachmann\/cel-js/, "re2js"] },
  "libs/raft": { floor: 2 },
  "libs/wal": { floor: 2 },
  "libs/mvcc": { floor: 2 },
  "libs/bolt": { floor: 2 },
  // etcd's semantics are defined over the multi-version store, and its backups are files of bolt.
  "libs/etcd": { floor: 2, sameFloor: ["@keelson/mvcc", "@keelson/bolt"] },
  // Harness and reference model of its tests.
  "libs/etcd/test": { floor: 6, libraries: [/^node:/, "fast-check", "vitest"] },
  "libs/eventlog": { floor: 2 },
  "libs/rest": { floor: 2 },
  "libs/scheduling": { floor: 2 },
  "libs/controllers": { floor: 2 },
  "libs/pods": { floor: 2 },
  "libs/http2": { floor: 2 },
  "libs/netrules": { floor: 2 },
  // Decides over users and objects as the verbs know them.
  "libs/admission": { floor: 2, sameFloor: ["@keelson/rest"] },
  "libs/audit": { floor: 2, sameFloor: ["@keelson/rest"] },
  "libs/fairness": { floor: 2, sameFloor: ["@keelson/rest"] },
  // Random clusters, a reader of nft and a judge of packets for its tests.
  "libs/netrules/testing": { floor: 6, libraries: ["fast-check"] },
  "libs/dns": { floor: 2 },
  "libs/streams": { floor: 2 },
  // Patterns of schemas are Go's regular expressions, which cannot be made to run for ever.
  "libs/crd": { floor: 2, libraries: ["re2js"] },
  "libs/process": { floor: 3, libraries: ["yaml"] },
  "libs/relay": { floor: 3 },
  "libs/lifecycle": { floor: 3 },
  // Loops have lifetimes, and controllers read what the feeds bring.
  "libs/replication": { floor: 3, sameFloor: ["@keelson/process"] },
  "libs/feeds": { floor: 3, sameFloor: ["@keelson/process"] },
  "libs/control": { floor: 3, sameFloor: ["@keelson/process", "@keelson/process/yaml", "@keelson/feeds"] },
  "libs/adapters": {
    floor: 4,
    libraries: [
      /^node:/,
      /^@peculiar\/asn1-/,
      /^@noble\/ciphers\//,
      "@grpc/grpc-js",
      "protobufjs/light.js",
      "bcrypt",
      "jose",
      "lmdb",
      "nats",
      /^@opentelemetry\//,
    ],
  },
  // The Raft groups and candidates of their tests.
  "libs/replication/test": { floor: 6, libraries: ["vitest"] },
  "libs/control/test": { floor: 6, libraries: ["vitest"] },
  // Certificates for its tests.
  "libs/adapters/test": { floor: 6, libraries: ["@peculiar/x509", "reflect-metadata"] },
  "libs/sim": { floor: 4 },
  // What `keelson up` and `keelson init` share. Like the adapters, they use Node directly.
  "libs/supervisor": {
    floor: 4,
    sameFloor: ["@keelson/adapters/node", "@keelson/adapters/node-http", "@keelson/adapters/telemetry"],
    libraries: [/^node:/, "rolldown"],
  },
  "libs/pki": {
    floor: 4,
    sameFloor: ["@keelson/adapters/whole-file"],
    libraries: [/^node:/, "yaml", "jose", "@peculiar/x509", "reflect-metadata"],
  },
  "libs/backup": { floor: 4, libraries: [/^node:/, "aws4fetch"] },
  "libs/components": { floor: 4, sameFloor: ["@keelson/supervisor", "@keelson/pki"], libraries: [/^node:/] },
  // For programs of others: the store's client with the adapters it needs.
  "libs/client": { floor: 6, libraries: [/^node:/] },
  // The names of the first release, for programs of others.
  "libs/runtime": { floor: 6 },
  services: { floor: 5 },
  // Real packets through its rules.
  "services/kube-proxy/proof": { floor: 6, libraries: [/^node:/, "vitest"] },
  "services/cli": { floor: 6, libraries: [/^node:/] },
  "deploy/images": { floor: 6, libraries: [/^node:/] },
  "libs/local": { floor: 6, libraries: [/^node:/] },
  "libs/machine": { floor: 6, libraries: [/^node:/, "yaml"] },
  "deploy/package": { floor: 6, libraries: [/^node:/] },
  test: { floor: 6, libraries: [/.*/] },
  chaos: { floor: 6, libraries: [/.*/] },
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

export function roomOf(path: string): { readonly folder: string; readonly room: Room } | undefined {
  const prefix = Object.keys(rooms)
    .filter((folder) => path === folder || path.startsWith(`${folder}/`))
    .sort((a, b) => b.length - a.length)[0];
  return prefix === undefined ? undefined : { folder: prefix, room: rooms[prefix] as Room };
}
