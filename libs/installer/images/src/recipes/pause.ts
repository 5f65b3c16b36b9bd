// The image of a pod's sandbox: one program of a few hundred bytes.
import type { Architecture, Image } from "../archive/oci-archive.ts";
import { program } from "../archive/tar.ts";
import { pauseProgram } from "../machine-code/pause.ts";

export function pauseImage(architecture: Architecture): Image {
  return {
    reference: "keelson.local/pause:1",
    architecture,
    layers: [[program("pause", pauseProgram(architecture))]],
    config: { Entrypoint: ["/pause"], User: "65535:65535" },
  };
}
