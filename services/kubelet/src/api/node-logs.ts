// `/logs/`: the files of the host's /var/log and, if queries are enabled, the logs of its services. A pod can write below that
// directory, so a path is opened without following a symlink out of it.
import { AppError, utf8 } from "@keelson/base";
import type { HostProcess } from "@keelson/pods";
import type { Disk, DiskFile, FileTree, HttpResponse, PinnedFile, Programs } from "@keelson/ports";
import { logReadBytesMax, nodeLogs } from "../limits.ts";
import type { SystemLogs } from "./flags.ts";
import { parseNodeLogQuery } from "./node-log-query.ts";
import { fail, plain } from "./responses.ts";

export type NodeLogsWorld = {
  readonly disk: Pick<Disk, "open">;
  readonly files: FileTree;
  readonly programs: Programs;
  readonly systemLogs: SystemLogs;
  /** One of Keelson's own processes on this node, such as `kubelet`. */
  readonly hostProcess: (name: string) => HostProcess | undefined;
};

type NodeLogsRequest = {
  /** What follows `/logs/`, decoded. */
  readonly path: string;
  readonly query: ReadonlyMap<string, readonly string[]>;
  readonly response: HttpResponse;
};

const logDirectory = "/var/log";
const textHeaders = { "content-type": "text/plain; charset=utf-8" };

export async function serveNodeLogs(world: NodeLogsWorld, { path, query, response }: NodeLogsRequest): Promise<void> {
  if (world.systemLogs === "nothing") return fail(response, 405, "MethodNotAllowed", "logs endpoint is disabled.");
  const asked = parseNodeLogQuery(query);
  if (asked === undefined) return await servePath(world, path, response);
  if (world.systemLogs !== "queries")
    return fail(response, 400, "BadRequest", "queries of logs need the kubelet's --enable-system-log-query");
  if (asked.kind === "invalid") return fail(response, 400, "BadRequest", asked.problem);
  if (path !== "") return fail(response, 406, "NotAcceptable", "path not allowed in query mode");
  if (asked.kind === "file") return await servePath(world, asked.path, response);
  await serveServices(world, asked, response);
}

async function servePath(world: NodeLogsWorld, path: string, response: HttpResponse): Promise<void> {
  const pinned = await pinLog(world, path);
  try {
    if (pinned?.facts.kind === "file") {
      const file = await openLog(world, pinned.path).catch(orNothing);
      if (file === undefined) return fail(response, 500, "InternalError", "the file cannot be opened");
      response.head(200, textHeaders);
      await copyAndClose(file, response);
      response.end();
    } else if (pinned?.facts.kind === "directory") {
      const page = await listing(world, pinned.path);
      response.head(200, { "content-type": "text/html; charset=utf-8" });
      response.end(utf8(page));
    } else fail(response, 404, "NotFound", `${logDirectory} has no such file`);
  } finally {
    await pinned?.release();
  }
}

/** The page of Go's file server. */
async function listing({ files }: NodeLogsWorld, directory: string): Promise<string> {
  const links: string[] = [];
  for (const name of await files.list(directory)) {
    const slash = (await files.look(`${directory}/${name}`))?.kind === "directory" ? "/" : "";
    const label = name.replace(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);
    links.push(`<a href="${encodeURIComponent(name)}${slash}">${label}${slash}</a>\n`);
  }
  return `<!doctype html>\n<meta name="viewport" content="width=device-width">\n<pre>\n${links.join("")}</pre>\n`;
}

/** The services that log to the journal come first, merged by time, and then those that log to files. */
async function serveServices(
  world: NodeLogsWorld,
  { names, filters }: { readonly names: readonly string[]; readonly filters: readonly string[] },
  response: HttpResponse,
): Promise<void> {
  const units = (await journal(world, ["--field=_SYSTEMD_UNIT"]))?.stdout.split("\n") ?? [];
  const matchesOf = (name: string): readonly string[] => {
    const tag = world.hostProcess(name)?.journalTag;
    // Any user can write under any tag.
    if (tag !== undefined) return [`SYSLOG_IDENTIFIER=${tag}`, "_UID=0"];
    return units.filter((unit) => unit === name || unit === `${name}.service`).map((unit) => `_SYSTEMD_UNIT=${unit}`);
  };
  const matches = names.map(matchesOf).filter(({ length }) => length > 0);
  const inFiles = names.filter((name) => matchesOf(name).length === 0);
  let text = "";
  if (matches.length > 0) {
    // Of two equal options, journalctl takes the last.
    const options = ["--utc", "--output=short-precise", "--boot=0", `--lines=${nodeLogs.linesMax}`, ...filters];
    const result = await journal(world, [...options, ...matches.flatMap((one) => ["+", ...one]).slice(1)]);
    text = result === undefined ? "\nerror: journal output not available\n" : result.stdout + result.stderr;
  }
  if (inFiles.length > 0 && filters.length > 0)
    return plain(
      response,
      `${text}\noptions present and query resolved to log files for [${inFiles.join(" ")}]\ntry without specifying options\n`,
    );
  response.head(200, textHeaders);
  response.write(utf8(text));
  for (const name of inFiles) {
    const isFound = await copyServiceFile(world, name, response).catch(orNothing);
    if (isFound === undefined) response.write(utf8(`\nerror reading the log of ${name}\n`));
    else if (!isFound) response.write(utf8(`\nlog not found for ${name}\n`));
  }
  response.end();
}

/** Undefined if the host has no journalctl, or it takes too long. */
function journal({ programs }: NodeLogsWorld, args: readonly string[]) {
  return programs.run("journalctl", ["--no-pager", ...args]).catch(orNothing);
}

/** Returns false if the service has no log file. */
async function copyServiceFile(world: NodeLogsWorld, name: string, response: HttpResponse): Promise<boolean> {
  const own = world.hostProcess(name)?.logFile;
  if (own !== undefined && (await world.files.look(own)) !== undefined) {
    await copyAndClose(await openLog(world, own), response);
    return true;
  }
  for (const path of [name, `${name}.log`, `${name}/${name}.log`]) {
    const pinned = await pinLog(world, path);
    try {
      if (pinned?.facts.kind !== "file") continue;
      await copyAndClose(await openLog(world, pinned.path), response);
      return true;
    } finally {
      await pinned?.release();
    }
  }
  return false;
}

/** Undefined if the path is missing, or leads out of the directory. */
async function pinLog({ files }: NodeLogsWorld, path: string): Promise<PinnedFile | undefined> {
  const names = path.split("/").filter((name) => name !== "");
  if (names.includes("..") || path.includes("\0")) return undefined;
  return await files.pin(logDirectory, names.join("/")).catch(orNothing);
}

/** A log may be append-only, or on a read-only mount. */
function openLog({ disk }: NodeLogsWorld, path: string): Promise<DiskFile> {
  return disk.open(path, { readOnly: true });
}

/** Stops at the size that the file had at the start. */
async function copyAndClose(file: DiskFile, response: HttpResponse): Promise<void> {
  try {
    const size = await file.size();
    for (let offset = 0; offset < size && !response.closed; offset += logReadBytesMax)
      if (!response.write(await file.read(offset, Math.min(logReadBytesMax, size - offset)))) await response.drained();
  } finally {
    await file.close();
  }
}

function orNothing(error: unknown): undefined {
  if (!(error instanceof AppError)) throw error;
  return undefined;
}
