// The sample: a web server that answers with its pod's name, and a shell with the usual tools beside it.
import type { Architecture, Image } from "../archive/oci-archive.ts";
import { directory, link, program } from "../archive/tar.ts";
import { busyboxFiles, searchPath } from "./busybox.ts";

/** The default port. PORT overrides it, since non-root users may need one above 1023. */
export const webPort = 80;

// Logs each request, for `kubectl logs`. The trap is needed because PID 1 ignores signals that it has no handler for.
const serve = `#!/bin/sh
trap 'kill $!; exit 0' TERM INT
httpd -f -v -p "\${PORT:-${webPort}}" -h /www &
wait $!
`;

export function webImage(architecture: Architecture): Image {
  return {
    reference: "keelson.local/web:1",
    architecture,
    layers: [
      busyboxFiles(),
      [
        program("bin/serve", serve),
        directory("www"),
        // The runtime writes the pod's name to this file, so the response is a static file.
        link("www/index.html", "/etc/hostname"),
      ],
    ],
    // No entry point: `kubectl run -it … -- sh` gets its shell.
    config: { Cmd: ["/bin/serve"], Env: [searchPath], ExposedPorts: { [`${webPort}/tcp`]: {} } },
  };
}
