// The text of src/gen/file-descriptors.ts: the store's proto files as protoc compiles them, for server reflection.
import { execFileSync } from "node:child_process";
import { globSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import protobuf from "protobufjs";

const storeFiles = /^(etcd|grpc|keelson\/store)\//;

/** The parts of google/protobuf/descriptor.proto that are read here. */
const { root: descriptors } = protobuf.parse(`syntax = "proto3";
  message FileDescriptorSet { repeated bytes file = 1; }
  message FileDescriptorProto { string name = 1; }`);

/** Compiles every file below the directory. Throws if protoc reports an error or a warning for any of them. */
export function emitFileDescriptors(protoDirectory: string): string {
  const entries = compile(protoDirectory).flatMap((descriptor) => {
    const { name } = descriptors.lookupType("FileDescriptorProto").decode(descriptor) as unknown as { name: string };
    if (!storeFiles.test(name)) return [];
    const { root, imports = [] } = protobuf.parse(readFileSync(join(protoDirectory, name), "utf8"), { keepCase: true });
    return `  {
    name: ${JSON.stringify(name)},
    imports: ${JSON.stringify(imports)},
    symbols: ${JSON.stringify(symbolsIn(root))},
    base64: "${Buffer.from(descriptor).toString("base64")}",
  },\n`;
  });
  return `// Generated from proto/ by libs/platform/wire/gen, with protoc. Do not edit; change the .proto and run \`npm run gen\`.
export type FileDescriptor = {
  readonly name: string;
  readonly imports: readonly string[];
  /** The full names of the file's messages, enums and services, each with the names of its fields or methods. */
  readonly symbols: Readonly<Record<string, readonly string[]>>;
  /** The encoded google.protobuf.FileDescriptorProto. */
  readonly base64: string;
};

export const storeFileDescriptors: readonly FileDescriptor[] = [
${entries.sort().join("")}];
`;
}

function compile(protoDirectory: string): readonly Uint8Array[] {
  const directory = mkdtempSync(join(tmpdir(), "keelson-protoc-"));
  try {
    const output = join(directory, "descriptors");
    const files = globSync("**/*.proto", { cwd: protoDirectory });
    execFileSync("protoc", ["--fatal_warnings", `--descriptor_set_out=${output}`, ...files], { cwd: protoDirectory });
    const set = descriptors.lookupType("FileDescriptorSet").decode(readFileSync(output));
    return (set as unknown as { file: Uint8Array[] }).file;
  } finally {
    rmSync(directory, { recursive: true });
  }
}

function symbolsIn(namespace: protobuf.NamespaceBase): Record<string, string[]> {
  const symbols: Record<string, string[]> = {};
  for (const item of namespace.nestedArray) {
    const name = item.fullName.slice(1);
    if (item instanceof protobuf.Type) symbols[name] = Object.keys({ ...item.fields, ...item.oneofs });
    if (item instanceof protobuf.Service) symbols[name] = Object.keys(item.methods);
    if (item instanceof protobuf.Enum) symbols[name] = [];
    if (item instanceof protobuf.Namespace) Object.assign(symbols, symbolsIn(item));
  }
  return symbols;
}
