// Where `keelson image load` reads an archive: a file, standard input, or the host's Docker or Podman.
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { createReadStream, statSync } from "node:fs";
import { AppError } from "@keelson/base";
import { findProgram } from "@keelson/supervisor";

const inspectTimeoutMs = 30_000;

export type ImageSource = {
  readonly bytes: AsyncIterable<Uint8Array>;
  /** An engine saves an image that was asked for by digest without a name. */
  readonly name?: string;
};

/** Throws AppError `cli.image` if there is no such file or image. */
export function openImage(word: string): ImageSource {
  if (word === "-") return { bytes: process.stdin };
  // A folder is likely the build context of an image with the same name.
  if (statSync(word, { throwIfNoEntry: false })?.isDirectory() === false) return { bytes: createReadStream(word) };
  if (/^[./]|\.(tar|t?gz|t?zst|t?xz|tbz|bz2|lz4)$/.test(word))
    throw new AppError("cli.image", `there is no file ${word}`);
  const engines = ["docker", "podman"].flatMap((name) => findProgram(name) ?? []);
  if (engines.length === 0)
    throw new AppError("cli.image", `there is no file ${word}, and neither docker nor podman is installed`);
  const answers = [];
  for (const engine of engines) {
    const { status, stderr } = spawnSync(engine, ["image", "inspect", "--", word], {
      encoding: "utf8",
      timeout: inspectTimeoutMs,
    });
    // Without a tag, `docker save` takes every tag of the name.
    const image = /[:@][^/]*$/.test(word) ? word : `${word}:latest`;
    if (status === 0) return { bytes: saved(engine, image), ...(word.includes("@") && { name: word }) };
    answers.push(`${engine}: ${stderr.trim() || "no answer"}`);
  }
  throw new AppError("cli.image", `${word} is neither a file nor an image of this host (${answers.join("; ")})`);
}

async function* saved(engine: string, image: string): AsyncGenerator<Uint8Array> {
  const child = spawn(engine, ["save", "--", image], { stdio: ["ignore", "pipe", "inherit"] });
  const closed = once(child, "close");
  yield* child.stdout;
  if ((await closed)[0] !== 0) throw new AppError("cli.image", `${engine} save ${image} failed`);
}
