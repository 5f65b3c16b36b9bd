// The C library that the store's native module needs. The Debian package takes its dependency from the binaries, and a
// test there keeps this in line with them.

export const glibcMin = "2.34";

/** This host's, such as `2.36`. Undefined with another C library. */
export function glibcHere(): string | undefined {
  Object.assign(process.report, { excludeNetwork: true }); // or the report looks up the name of each peer
  return (process.report.getReport() as { header: { glibcVersionRuntime?: string } }).header.glibcVersionRuntime;
}

/** Why the store cannot run with this glibc, if it cannot. */
export function glibcProblem(version: string | undefined): string | undefined {
  if (version === undefined || version.localeCompare(glibcMin, "en", { numeric: true }) >= 0) return undefined;
  return `the store needs glibc ${glibcMin} or later, and this machine has ${version}: use Debian 12, Ubuntu 22.04, RHEL 9 or later`;
}
