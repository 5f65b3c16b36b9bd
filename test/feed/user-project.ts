// What a reader of the manual has: the npm package, stock nats-py, and the mirrors of the page on the event log.
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { repository } from "../docs/documents.ts";
import { runCommand } from "../e2e/local-cluster.ts";
import { outputOf } from "../machines/lab.ts";
import { plainEnvironment } from "../suite/bundled-programs.ts";
import { Program } from "./program.ts";

export type MirrorProgram = { readonly program: Program; readonly objects: () => unknown };

const natsPy = "nats-py==2.11.0";
const exampleLinesMax = 60;

/** Runs a command to its end, and throws unless it succeeds. */
export async function succeed(
  [program = "", ...words]: readonly string[],
  env: Record<string, string> = {},
): Promise<string> {
  return outputOf(await runCommand(program, words, env), [program, ...words]);
}

export class UserProject {
  readonly folder: string;
  /** The installed `keelson` command. */
  readonly keelson: string;

  constructor(folder: string) {
    this.folder = folder;
    this.keelson = join(folder, "node_modules/.bin/keelson");
  }

  /** Installs the package file in $KEELSON_PACKAGE, or else a new one, and checks the TypeScript examples' types. */
  async install(): Promise<void> {
    const { folder } = this;
    const packed = process.env["KEELSON_PACKAGE"] ?? (await this.#pack());
    await succeed(["npm", "install", "--prefix", folder, "--prefer-offline", "--no-audit", packed]);
    await succeed(["python3", "-m", "pip", "install", "--target", join(folder, "python"), natsPy]);
    const page = readFileSync(join(repository, "docs/history/event-log.md"), "utf8");
    const blocks = (label: string): string[] =>
      page
        .split(`\`\`\`${label}\n`)
        .slice(1)
        .map((rest) => rest.split("\n```")[0] ?? "");
    const [typeScript = "", natsLoop = ""] = blocks("ts");
    const examples = {
      "mirror.mts": typeScript,
      // The page tells how to change the first example.
      "nats-mirror.mts": typeScript.replace("follow }", "followNats }").replace(/^for await .*$/m, natsLoop),
      "mirror.py": blocks("python")[0] ?? "",
    };
    for (const [file, example] of Object.entries(examples)) {
      if (example.split("\n").length > exampleLinesMax) throw new Error(`${file} has over ${exampleLinesMax} lines`);
      writeFileSync(join(folder, file), example);
    }
    const types = ["--types", "node", "--typeRoots", join(repository, "node_modules/@types")];
    await succeed([
      "env",
      "-C",
      folder,
      "tsc",
      "--noEmit",
      "--strict",
      "--module",
      "nodenext",
      ...types,
      "mirror.mts",
      "nats-mirror.mts",
    ]);
  }

  /** `enter` is the command prefix of the place where it runs. */
  startTypeScriptMirror(kubeconfig: string, enter: readonly string[]): MirrorProgram {
    return this.#start([...enter, process.execPath, "../mirror.mts"], { KUBECONFIG: kubeconfig });
  }

  startPythonMirror(natsUrl: string, enter: readonly string[]): MirrorProgram {
    return this.#start([...enter, "python3", "../mirror.py", natsUrl], { PYTHONPATH: join(this.folder, "python") });
  }

  async #pack(): Promise<string> {
    const pack = ["npm", "pack", "--silent", "--pack-destination", this.folder, repository];
    return join(this.folder, (await succeed(pack, plainEnvironment)).trim());
  }

  #start(command: readonly string[], env: Record<string, string>): MirrorProgram {
    const cwd = mkdtempSync(join(this.folder, "mirror-"));
    const objects = (): unknown => JSON.parse(readFileSync(join(cwd, "mirror.json"), "utf8")).objects;
    return { program: new Program(command, { cwd, env }), objects };
  }
}
