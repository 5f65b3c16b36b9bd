// The child process of `pinInChild`: pins the path of its argument, prints one line of JSON, and holds the descriptor until
// it is killed or its parent is gone.
import type { FileFacts, PinnedFile } from "@keelson/ports";
import { codeOf, type MakeMode, pin } from "./descriptors.ts";

/** The child's only argument is this, as JSON. */
export type PinRequest = { readonly root: string; readonly path: string; readonly makeMode: MakeMode };

/** The child prints this, as JSON. */
export type PinAnswer =
  | { readonly ok: true; readonly path: string; readonly facts: FileFacts }
  | { readonly ok: false; readonly code: string; readonly message: string };

const { root, path, makeMode } = JSON.parse(process.argv[2] ?? "") as PinRequest;
/** The listener below keeps this reachable: the garbage collector would close the descriptor. */
let pinned: PinnedFile | undefined;

process.stdin.resume().once("close", () => {
  void pinned?.release();
  // An ordinary exit would wait for the thread that waits for the file server.
  process.kill(process.pid, "SIGKILL");
});

let answer: PinAnswer;
try {
  pinned = await pin(root, path, makeMode);
  answer = { ok: true, path: pinned.path, facts: pinned.facts };
} catch (error) {
  answer = { ok: false, code: codeOf(error), message: (error as Error).message };
}
process.stdout.write(`${JSON.stringify(answer)}\n`);
