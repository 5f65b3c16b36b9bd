// Measures the figures of the performance page. The commands are read from that page, so the two cannot differ.
import { spawnSync } from "node:child_process";
import { readFile } from "node:fs/promises";
import { join } from "node:path";

const repository = join(import.meta.dirname, "../..");

/** With `words`, only the sections whose title contains one of them. A command that fails does not stop the others. */
export async function manual(words: readonly string[]): Promise<void> {
  const page = await readFile(join(repository, "docs/reference/performance.md"), "utf8");
  const sections = [...page.matchAll(/^##+ (.+)\r?\n\s*```sh\s+([^`]+)```/gm)].map(([, title = "", block = ""]) => ({
    title,
    commands: block.trim().split(/\r?\n/),
  }));
  const named = words.flatMap((word) => {
    const found = sections.filter(({ title }) => title.toLowerCase().includes(word.toLowerCase()));
    if (found.length === 0) throw new Error(`no section with a command has "${word}" in its title`);
    return found;
  });
  const failed: string[] = [];
  for (const { title, commands } of words.length === 0 ? sections : new Set(named)) {
    for (const command of commands) {
      process.stdout.write(`\n== ${title}: ${command}\n`);
      if (spawnSync("sh", ["-c", command], { cwd: repository, stdio: "inherit" }).status !== 0) failed.push(command);
    }
  }
  for (const command of failed) process.stdout.write(`failed: ${command}\n`);
  if (failed.length > 0) process.exitCode = 1;
}
