// Describes the running build. An installed copy has a record from packaging; a checkout asks git.
import { execFile } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";

/** Each field is empty if it is not known, as in a source archive. */
export type SourceRevision = { readonly gitCommit: string; readonly gitTreeState: string; readonly buildDate: string };

/** The checkout or, once installed, its `dist`. */
const root = join(import.meta.dirname, "../../../../..");
const gitTimeoutMs = 10_000;

export async function describeBuild(): Promise<
  SourceRevision & { readonly compiler: string; readonly platform: string }
> {
  const record = join(root, "build.json");
  const revision = existsSync(record)
    ? (JSON.parse(readFileSync(record, "utf8")) as SourceRevision)
    : await sourceRevision();
  const architecture = process.arch === "x64" ? "amd64" : process.arch;
  return { ...revision, compiler: `node ${process.version}`, platform: `${process.platform}/${architecture}` };
}

/** The checkout's commit. The date is that of the commit, so that builds are reproducible. */
export async function sourceRevision(): Promise<SourceRevision> {
  // Without this check git would describe an enclosing repository.
  const head = existsSync(join(root, ".git")) ? await git("log", "-1", "--format=%H %ct") : undefined;
  if (head === undefined) return { gitCommit: "", gitTreeState: "", buildDate: "" };
  const [gitCommit = "", seconds] = head.split(" ");
  const changes = await git("--no-optional-locks", "status", "--porcelain", "--untracked-files=no");
  const gitTreeState = changes === undefined ? "" : changes === "" ? "clean" : "dirty";
  return { gitCommit, gitTreeState, buildDate: new Date(Number(seconds) * 1000).toISOString().replace(".000", "") };
}

function git(...args: string[]): Promise<string | undefined> {
  return new Promise((resolve) => {
    execFile("git", args, { cwd: root, timeout: gitTimeoutMs }, (error, out) =>
      resolve(error === null ? out.trim() : undefined),
    );
  });
}
