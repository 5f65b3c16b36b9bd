// A PostgreSQL image made of the files that Debian's packages installed on this machine, so that no registry is needed.
import { execFileSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { architectureHere, directory, ensureArchive, file, program, type TarEntry } from "@keelson/images";

export const postgresImage = "keelson.local/postgres:1";
export const postgresUid = 999;

const installations = "/usr/lib/postgresql";

/** The folder of the newest installed server's programs; undefined if there is none. */
export function postgresPrograms(): string | undefined {
  const versions = existsSync(installations) ? readdirSync(installations) : [];
  return versions
    .sort((a, b) => Number(b) - Number(a))
    .map((version) => join(installations, version, "bin"))
    .find((folder) => existsSync(join(folder, "postgres")));
}

/** Initializes an empty volume, then runs the server with the container's arguments. */
const entrypoint = `#!/bin/sh
set -e
if [ ! -d "$PGDATA" ]; then
  rm -rf "$PGDATA.new"
  initdb --auth=trust --no-locale --username=postgres "$PGDATA.new"
  echo "host all all all trust" >>"$PGDATA.new/pg_hba.conf"
  sync "$PGDATA.new/pg_hba.conf"
  mv "$PGDATA.new" "$PGDATA"
  sync "$PGDATA/.."
fi
exec postgres -c listen_addresses='*' -c unix_socket_directories=/tmp "$@"
`;

/** What Debian's Patroni imports, besides the standard library. */
const pythonPackages = /^(patroni|yaml|psycopg2|psutil|urllib3|dateutil|six|pkg_resources)\b/;

/** Writes the image's archive into `folder` and returns its path. */
export function buildPostgresImage(folder: string, programs: string, { hasPatroni = false } = {}): Promise<string> {
  const home = dirname(programs);
  const ofPatroni = hasPatroni ? patroniFiles(programs) : { binaries: [], others: [] };
  const binaries = [
    ...["postgres", "initdb", "pg_isready"].map((name) => join(programs, name)),
    ...["plpgsql.so", "dict_snowball.so"].map((name) => join(home, "lib", name)),
    ...["sh", "mv", "rm", "sync"].map((name) => `/bin/${name}`),
    ...ofPatroni.binaries,
  ];
  const libraries = binaries.flatMap(librariesOf);
  // The image has no ld.so.cache, through which the host also finds libraries outside the standard directories.
  const libraryPath = [...new Set(libraries.map((path) => dirname(path)))].join(":");
  const paths = new Set([
    ...binaries,
    ...libraries,
    ...filesBelow(home.replace("/usr/lib/", "/usr/share/")).filter((path) => !path.includes("/man/")),
    "/usr/share/zoneinfo/UTC",
    ...ofPatroni.others,
  ]);
  const files: readonly TarEntry[] = [
    ...[...paths].map((path) => file(path.slice(1), readFileSync(path), statSync(path).mode & 0o755)),
    file("etc/passwd", `postgres:x:${postgresUid}:${postgresUid}::/tmp:/bin/sh\n`),
    program("bin/entrypoint", entrypoint),
  ];
  const folders = [...new Set(files.flatMap(({ path }) => parentsOf(path)))].sort();
  return ensureArchive(folder, "postgres", {
    reference: postgresImage,
    architecture: architectureHere(),
    layers: [[...folders.map((path) => directory(path)), directory("tmp", 0o1777), ...files]],
    config: {
      Entrypoint: ["/bin/entrypoint"],
      Env: [`PATH=${programs}:/bin:/usr/bin`, `LD_LIBRARY_PATH=${libraryPath}`, "PGDATA=/data/postgres"],
      User: `${postgresUid}:${postgresUid}`,
    },
  });
}

function patroniFiles(programs: string): { readonly binaries: readonly string[]; readonly others: readonly string[] } {
  const packages = "/usr/lib/python3/dist-packages";
  const standardLibrary = `/usr/lib/${basename(realpathSync("/usr/bin/python3"))}`;
  const modules = [
    ...filesBelow(standardLibrary).filter((path) => !/\/(test|config-[^/]+)\/|sitecustomize/.test(path)),
    ...filesBelow(packages).filter((path) => pythonPackages.test(relative(packages, path))),
  ];
  const binaries = [
    "/usr/bin/python3",
    ...["pg_ctl", "pg_controldata", "pg_basebackup", "pg_rewind", "pg_waldump"].map((name) => join(programs, name)),
    join(dirname(programs), "lib/libpqwalreceiver.so"),
    ...modules.filter((path) => path.endsWith(".so")),
  ];
  return { binaries, others: ["/usr/bin/patroni", ...modules] };
}

function librariesOf(path: string): readonly string[] {
  const list = execFileSync("ldd", [path], { encoding: "utf8" });
  return [...list.matchAll(/(\/\S+) \(0x/g)].flatMap(([, library]) => library ?? []);
}

function filesBelow(folder: string): readonly string[] {
  const paths = readdirSync(folder, { recursive: true, encoding: "utf8" }).map((name) => join(folder, name));
  return paths.filter((path) => statSync(path, { throwIfNoEntry: false })?.isFile() === true);
}

function parentsOf(path: string): readonly string[] {
  const parent = dirname(path);
  return parent === "." ? [] : [...parentsOf(parent), parent];
}
