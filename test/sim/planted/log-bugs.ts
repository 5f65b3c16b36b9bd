// Bugs planted in the value log.
import { crashes, damagedFiles, tornFiles } from "../store/corners.ts";
import type { PlantedBug } from "./planted-bug.ts";

const log = "libs/store/mvcc/src/log";

export const logBugs: readonly PlantedBug[] = [
  {
    name: "index-ahead-of-log",
    what: "rows are committed while the values that they name are in no file",
    file: `${log}/entry-log.ts`,
    find: "settle(): void {\n    this.seal();",
    replace: "settle(): void {",
    narrow: tornFiles,
    seed: 2,
  },
  {
    name: "torn-file-stays",
    what: "a file that a power loss has torn is not removed at the next start",
    file: `${log}/entry-log.ts`,
    find: "!known.has(name)",
    replace: "false",
    narrow: tornFiles,
    seed: 3,
  },
  {
    name: "entry-not-checked",
    what: "a value is read from a damaged file without its checksum",
    file: `${log}/log-file.ts`,
    find: "crc32c(bytes, this.checksumSeedAt(slot), start, end) === this.checksumAt(slot)",
    replace: "true",
    narrow: { ...damagedFiles, damagedFiles: ["value"] },
    seed: 1,
  },
  {
    name: "manifest-keeps-removed-file",
    what: "a file is removed, and its row of the manifest is not",
    file: `${log}/entry-log.ts`,
    find: "this.#manifest.delete(rowKey(file));",
    replace: "",
    narrow: tornFiles,
    seed: 2,
  },
  {
    name: "erasure-not-purged",
    what: "an erased value can no longer be read, but stays in its file",
    file: `${log}/entry-log.ts`,
    find: "file.mustPurge = true;",
    replace: "",
    // Other rewrites would soon remove it too.
    setting: [
      { file: `${log}/reclaim-plan.ts`, find: "if (isWorthJoining(run))", replace: "if (false)" },
      { file: `${log}/reclaim-plan.ts`, find: "!waitsForSweep &&", replace: "false &&" },
    ],
    narrow: { ...crashes, archive: "whole" },
    seed: 1,
  },
];
