// Keeps the failure detector's knowledge across a restart of the proxy. The file is a cache: without it the detector
// starts over, and a node that is unreachable at that moment stays in use.
import { AppError, messageOf } from "@keelson/base";
import type { Disk, Logger, Scope } from "@keelson/ports";
import { writeAtomically } from "@keelson/process";
import type { FailureDetector, SavedPeer } from "@keelson/reachability";
import { saveEveryMs } from "./limits.ts";

export type StateFile = {
  readonly path: string;
  readonly disk: Disk;
  /** Throws AppError `file.unreadable`. */
  readonly readFile: (path: string) => string;
};

/** The result is empty if the file is missing or damaged, as it may be after a power cut. */
export function loadPeers({ path, readFile }: StateFile): readonly SavedPeer[] {
  try {
    const saved: unknown = JSON.parse(readFile(path));
    return Array.isArray(saved) ? saved.filter(isSavedPeer) : [];
  } catch (error) {
    if (error instanceof AppError || error instanceof SyntaxError) return [];
    throw error;
  }
}

function isSavedPeer(value: unknown): value is SavedPeer {
  const { name, answeredAt, isUnreachable } = (value ?? {}) as Partial<SavedPeer>;
  return typeof name === "string" && typeof answeredAt === "string" && typeof isUnreachable === "boolean";
}

/** Writes the file in the background, so that a slow disk delays no round of the detector. */
export class PeerSaver {
  readonly #file: StateFile;
  readonly #logger: Logger;
  #savedVersion = 0;
  #isSaving = false;
  #hasFailed = false;

  constructor(file: StateFile, logger: Logger) {
    this.#file = file;
    this.#logger = logger;
  }

  /** Does nothing if the file is up to date, or was written a moment ago. */
  saveIfChanged(detector: FailureDetector, scope: Scope): void {
    const version = detector.savedVersion;
    if (this.#isSaving || version === this.#savedVersion) return;
    this.#isSaving = true;
    scope.run("save peers", async () => {
      if (await this.#write(detector.save())) this.#savedVersion = version;
      await scope.sleep(saveEveryMs);
      this.#isSaving = false;
    });
  }

  async #write(peers: readonly SavedPeer[]): Promise<boolean> {
    const { disk, path } = this.#file;
    try {
      await writeAtomically(disk, { path, text: JSON.stringify(peers), sync: false });
      this.#hasFailed = false;
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      if (!this.#hasFailed) this.#logger.log("warn", "failed to write the state file", { reason: messageOf(error) });
      this.#hasFailed = true;
    }
    return !this.#hasFailed;
  }
}
