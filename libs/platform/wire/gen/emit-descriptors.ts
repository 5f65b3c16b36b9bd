// The text of src/gen/descriptors.ts and etcd-descriptors.ts: APIs in the JSON form that protobufjs loads at run time. As a
// module it is part of every bundle and package, which a .proto file read by path would not be.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import protobuf from "protobufjs";

/** Files below proto/ with the protocols of external programs. They get no generated codecs: protobufjs encodes them. */
export const externalFiles = [
  "cri/v1.proto",
  "externaljwt/v1.proto",
  "kms/v2.proto",
  "plugins/csi.proto",
  "plugins/device-plugin.proto",
  "plugins/dra.proto",
  "plugins/pod-resources.proto",
  "plugins/pods.proto",
  "plugins/registration.proto",
];

/** The files of the etcd API, which chaos scenarios call with @grpc/grpc-js. */
export const etcdFiles = ["etcd/auth.proto", "etcd/kv.proto", "etcd/rpc.proto"];

/** Emits a module that exports the definitions of `files` as `name`. */
export function emitDescriptors(protoDirectory: string, name: string, files: readonly string[]): string {
  const root = new protobuf.Root();
  for (const file of files) protobuf.parse(readFileSync(join(protoDirectory, file), "utf8"), root);
  root.resolveAll();
  return `// Generated from proto/ (${files.join(", ")}) by libs/platform/wire/gen. Do not edit; run \`npm run gen\`.
export const ${name}: object = ${emitNamespace(root.toJSON(), "")};
`;
}

/** One line for each message, enum and service. */
function emitNamespace(namespace: protobuf.INamespace, indent: string): string {
  const { nested, ...own } = namespace;
  if (nested === undefined || Object.keys(own).length > 0) return JSON.stringify(namespace);
  const lines = Object.entries(nested).map(
    ([name, child]) => `${indent}  ${name}: ${emitNamespace(child as protobuf.INamespace, `${indent}  `)},\n`,
  );
  return `{ nested: {\n${lines.join("")}${indent}} }`;
}
