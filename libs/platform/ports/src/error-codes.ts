// The error codes of each port. The Node.js adapters and the simulator use the same ones, so error handling behaves
// alike in both.

export const portErrorCodes = {
  disk: [
    "disk.not-found",
    "disk.full",
    /** Fatal: after a failed sync it is unknown what is durable. */
    "disk.sync",
    "disk.open",
    "disk.read",
    "disk.write",
    "disk.truncate",
    "disk.stat",
    "disk.close",
    "disk.list",
    "disk.make-directory",
    "disk.rename",
    "disk.remove",
  ],
  directories: ["dir.locked", "dir.unusable", "file.unreadable"],
  fileTree: ["files.not-found", "files.exists", "files.busy", "files.outside", "files.failed"],
  network: [
    "net.unknown-name",
    "net.unreachable",
    "net.timeout",
    "net.disconnected",
    "net.address-in-use",
    "net.cannot-listen",
  ],
  http: ["http.body-too-large", "net.bad-certificate"],
  eventBus: ["bus.unavailable", "bus.timeout", "bus.refused", "bus.bad-settings"],
  orderedStorage: [
    "storage.backlog",
    "storage.snapshot-expired",
    "storage.commit-failed",
    "storage.defragment-failed",
    "storage.damaged",
  ],
  programs: ["program.missing", "program.timeout", "program.failed"],
  secrets: ["jwt.bad-key", "jwt.no-signing-key"],
} as const;
