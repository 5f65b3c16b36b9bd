// The test image: `agnhost` with its commands, run by Node, and busybox' tools beside it.
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { type Architecture, architectureHere, ensureArchive, type Image, nodeRuntimeFiles } from "@keelson/images";
import { directory, file, link, program, type TarEntry } from "../../libs/installer/images/src/archive/tar.ts";
import { busyboxFiles, searchPath } from "../../libs/installer/images/src/recipes/busybox.ts";
import { effectiveUidProgram } from "./effective-uid.ts";
import { javaScriptOf } from "./typescript.ts";

/** Builds the image into the folder, unless it is there. */
export async function ensureTestImage(
  folder: string,
): Promise<{ readonly reference: string; readonly archive: string }> {
  await mkdir(folder, { recursive: true });
  const image = testImage(architectureHere());
  return { reference: image.reference, archive: await ensureArchive(folder, "test", image) };
}

function testImage(architecture: Architecture): Image {
  return {
    reference: "keelson.local/test:1",
    architecture,
    // What changes least and weighs most comes first: layers that are equal are stored once.
    layers: [nodeRuntimeFiles(), busyboxFiles(), agnhostFiles(architecture)],
    config: { Entrypoint: ["/agnhost"], Cmd: ["pause"], Env: [searchPath] },
  };
}

function agnhostFiles(architecture: Architecture): TarEntry[] {
  const scripts = javaScriptOf(join(import.meta.dirname, "agnhost"));
  return [
    directory("opt"),
    directory("opt/agnhost"),
    file("opt/agnhost/package.json", '{ "type": "module" }\n'),
    ...[...scripts].map(([name, text]) =>
      name === "main.js" ? program(`opt/agnhost/${name}`, `#!/bin/node\n${text}`) : file(`opt/agnhost/${name}`, text),
    ),
    link("agnhost", "opt/agnhost/main.js"),
    // Tests replace the entry point by this name and look for it in the output.
    link("agnhost-2", "opt/agnhost/main.js"),
    // Root's, and run with root's rights by anybody, where the container lets it.
    file("effective-uid", effectiveUidProgram(architecture), 0o4755),
    // A user with a group of its own in the image, for tests of supplemental groups.
    file(
      "etc/passwd",
      "root:x:0:0:root:/root:/bin/sh\nnobody:x:65534:65534:nobody:/:/bin/false\n" +
        "user-defined-in-image:x:1000:1000::/:/bin/sh\n",
    ),
    file(
      "etc/group",
      "root:x:0:\nnogroup:x:65534:\nuser-defined-in-image:x:1000:\n" +
        "group-defined-in-image:x:50000:user-defined-in-image\n",
    ),
  ];
}
