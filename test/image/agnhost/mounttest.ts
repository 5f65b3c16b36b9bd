// Writes files with given modes and prints what a path is: file system, mode, owner, content.
import { readFileSync, statfsSync, statSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { parseFlags } from "./flags.ts";
import { errorText, fileMode, print, quoted } from "./go-text.ts";

const newContent = "mount-tester new file\n";

export async function run(args: readonly string[]): Promise<void> {
  const { flags } = parseFlags(args, {
    fs_type: "",
    new_file_0644: "",
    new_file_0666: "",
    new_file_0660: "",
    new_file_0777: "",
    file_mode: "",
    file_perm: "",
    file_owner: "",
    file_content: "",
    file_content_in_loop: "",
    retry_time: 180,
    break_on_expected_content: true,
  });
  process.umask(0);

  // In this order, so that one call can write a file and then say what it became.
  const steps: readonly (readonly [path: string, doing: string, step: (path: string) => void])[] = [
    [flags.fs_type, "from statfs", (path) => print(`mount type of ${quoted(path)}: ${statfsSync(path).type}`)],
    ...([0o644, 0o666, 0o660, 0o777] as const).map((mode) => {
      const flag = `new_file_0${mode.toString(8)}` as keyof typeof flags;
      return [String(flags[flag]), "writing new file", (path: string) => writeNewFile(path, mode)] as const;
    }),
    [flags.file_mode, "from Stat", (path) => print(`mode of file ${quoted(path)}: ${fileMode(statSync(path).mode)}`)],
    [
      flags.file_perm,
      "from Stat",
      (path) => print(`perms of file ${quoted(path)}: ${fileMode(statSync(path).mode & 0o777)}`),
    ],
    [flags.file_owner, "from stat", printOwner],
    [flags.file_content, "reading file content for", printContent],
  ];
  for (const [path, doing, step] of steps) {
    if (path === "") continue;
    try {
      step(path);
    } catch (error) {
      print(`error ${doing} ${quoted(path)}: ${errorText(error)}`);
      process.exitCode = 1;
    }
  }
  if (flags.file_content_in_loop !== "" && !(await watchContent(flags.file_content_in_loop, flags)))
    process.exitCode = 1;
}

function writeNewFile(path: string, mode: number): void {
  writeFileSync(path, newContent, { mode });
  printContent(path);
}

function printOwner(path: string): void {
  const { uid, gid } = statSync(path);
  print(`owner UID of ${quoted(path)}: ${uid}`);
  print(`owner GID of ${quoted(path)}: ${gid}`);
}

function printContent(path: string): string {
  const content = readFileSync(path, "utf8");
  print(`content of file ${quoted(path)}: ${content}`);
  return content;
}

/** Prints the file every two seconds, until time is up or its content is that of a new file. */
async function watchContent(
  path: string,
  { retry_time, break_on_expected_content }: { retry_time: number; break_on_expected_content: boolean },
): Promise<boolean> {
  const end = performance.now() + retry_time * 1000;
  let readable = true;
  while (performance.now() < end) {
    try {
      const content = printContent(path);
      readable = true;
      if (break_on_expected_content && content === newContent) return true;
      if (break_on_expected_content) print(`Unexpected content. Expected: ${newContent}. Retrying`);
    } catch (error) {
      readable = false;
      print(`Error reading file ${path}: ${errorText(error)}, retrying`);
    }
    await sleep(2000);
  }
  return readable;
}
