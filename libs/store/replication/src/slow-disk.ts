// Detects a leader whose disk is consistently slow: write after write takes long, and the followers commit the entries
// first. Leadership should then move. A single stalled write is handled separately (`diskStallMs` in limits.ts).
import { slowDiskPauseMs, slowDiskWrites, slowWriteMs } from "./limits.ts";

export class SlowDisk {
  #inARow = 0;
  #notBeforeMs = 0;

  /**
   * Records a completed write. `overtaken` means that its entries were already committed. Returns true when leadership
   * should be transferred, at most once per `slowDiskPauseMs`, since all disks may be slow in turn.
   */
  wrote(write: { readonly tookMs: number; readonly overtaken: boolean; readonly nowMs: number }): boolean {
    this.#inARow = write.overtaken && write.tookMs >= slowWriteMs ? this.#inARow + 1 : 0;
    if (this.#inARow < slowDiskWrites || write.nowMs < this.#notBeforeMs) return false;
    this.#inARow = 0;
    this.#notBeforeMs = write.nowMs + slowDiskPauseMs;
    return true;
  }

  /** Resets the count, because this member is not the leader. */
  follows(): void {
    this.#inARow = 0;
  }
}
