// The error for stored bytes that are not what was written.
import { AppError } from "@keelson/base";

/** Names a value in a way that all members share. */
export interface ValueName {
  readonly key: Uint8Array;
  readonly modRevision: number;
}

export interface Damage {
  /** Relative to a member's data directory, such as `data/data.mdb`. */
  readonly file: string;
  /** A clause, such as "page 17 has a wrong checksum". */
  readonly problem: string;
  /** Set if only this value is lost, so that another member's copy of it is a full repair. */
  readonly value?: ValueName | undefined;
}

/** AppError `storage.damaged`. It is thrown before any of the wrong bytes are returned, applied or copied. */
export class DamageError extends AppError implements Damage {
  readonly file: string;
  readonly problem: string;
  readonly value: ValueName | undefined;

  constructor({ file, problem, value }: Damage) {
    super("storage.damaged", `${file} is damaged: ${problem}`);
    this.file = file;
    this.problem = problem;
    this.value = value;
  }
}

/** Is told of damage before the call that found it throws. It must not use the storage. */
export type DamageListener = (error: DamageError) => void;
