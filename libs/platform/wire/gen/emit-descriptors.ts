// The text of src/gen/descriptors.ts: the APIs of external programs in the JSON form that protobufjs loads at run time. As a
// module it is part of every bundle and package, which a .proto file read by path would not be.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import protobuf from "protobufjs";

/** Files below proto/ whose services are called with @grpc/grpc-js. */
const externalFiles = [
  "cri/v1.proto",
  "etcd/health.proto",
  "kms/v2.proto",
  "plugins/csi.proto",
  "plugins/device-plugin.proto",
  "plugins/dra.proto",
  "plugins/pod-resources.proto",
  "plugins/registration.proto",
];

export function emitDescriptors(protoDirectory: string): string {
  const root = new protobuf.Root();
  for (const file of externalFiles) protobuf.parse(readFileSync(join(protoDirectory, file), "utf8"), root);
  root.resolveAll();
  return `// Generated from proto/ (${externalFiles.join(", ")}) by libs/platform/wire/gen. Do not edit; run \`npm run gen\`.
export const externalApis: object = ${emitNamespace(root.toJSON(), "")};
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
