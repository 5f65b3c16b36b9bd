// A disk that never waits for the device. What was written survives the process, but not the machine.
import type { Disk, DiskFile } from "@keelson/ports";

export function withoutSyncs(disk: Disk): Disk {
  return {
    ...disk,
    open: async (path, options) => unsynced(await disk.open(path, options)),
    syncDirectory: () => Promise.resolve(),
  };
}

function unsynced(file: DiskFile): DiskFile {
  return {
    write: (bytes, offset) => file.write(bytes, offset),
    writeDurably: (bytes, offset) => file.write(bytes, offset),
    datasync: () => Promise.resolve(),
    read: (offset, length) => file.read(offset, length),
    truncate: (length) => file.truncate(length),
    size: () => file.size(),
    close: () => file.close(),
  };
}
