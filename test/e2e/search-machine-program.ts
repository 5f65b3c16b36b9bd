// `search-machine-program.ts MARKER…`: runs on a lab's machine, and prints as JSON which of its own files hold a marker.
import { tmpdir } from "node:os";
import { searchFiles } from "../judges/secrets/search-files.ts";

/** The folders that a machine does not share with the lab's host. */
const roots = [
  ...["cni", "containerd", "keelson", "kubernetes"].map((name) => `/etc/${name}`),
  ...["cni", "containerd", "keelson", "kubelet"].map((name) => `/var/lib/${name}`),
  ...["containers", "pods"].map((name) => `/var/log/${name}`),
  ...["containerd", "keelson", "keelson-pod-network"].map((name) => `/run/${name}`),
];
const ownTemporary = process.env["TMPDIR"] === undefined ? [] : [tmpdir()];

process.stdout.write(JSON.stringify(searchFiles([...roots, ...ownTemporary], process.argv.slice(2))));
