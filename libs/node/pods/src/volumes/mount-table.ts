// Parses the mount table in /proc/self/mountinfo (proc(5)).

export type MountEntry = {
  readonly target: string;
  readonly type: string /** Present if its files have SELinux labels of their own. */;
  readonly hasLabels?: true;
};

/** Entries are in mount order; a later mount on the same target hides an earlier one. */
export function parseMountTable(text: string): readonly MountEntry[] {
  return text.split("\n").flatMap((line) => {
    const [place = "", filesystem = ""] = line.split(" - ");
    const target = place.split(" ")[4];
    const [type = "", , options = ""] = filesystem.split(" ");
    const labels = options.split(",").includes("seclabel") ? { hasLabels: true as const } : {};
    return target === undefined ? [] : [{ target: plain(target), type, ...labels }];
  });
}

/** Mounts at `directory` and below, innermost first: the order in which they can be undone. */
export function mountsUnder(table: readonly MountEntry[], directory: string): readonly MountEntry[] {
  return table
    .filter(({ target }) => target === directory || target.startsWith(`${directory}/`))
    .toReversed()
    .sort((a, b) => b.target.length - a.target.length);
}

/** Calls on these file systems wait for a server, or for a daemon that may wait for one. */
const remoteTypes = /^(?:nfs4?|cifs|smb3|ceph|lustre|9p|fuse(?:\..+)?)$/;

/** Returns whether a file server holds `path`, which must have no symlinks. */
export function isOnFileServer(table: readonly MountEntry[], path: string): boolean {
  const holder = table
    .filter(({ target }) => target === "/" || `${path}/`.startsWith(`${target}/`))
    .sort((a, b) => a.target.length - b.target.length)
    .at(-1);
  return remoteTypes.test(holder?.type ?? "");
}

/** Space, tab, newline and backslash are written as `\040` and so on. */
function plain(escaped: string): string {
  return escaped.replace(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8)));
}
