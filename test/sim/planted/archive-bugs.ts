// Bugs planted in the archive. check-archive.ts finds them.
import { crashes, snapshots } from "../store/corners.ts";
import type { PlantedBug } from "./planted-bug.ts";

const member = "services/store/src/member/archive";
const library = "libs/store/archive/src";

export const archiveBugs: readonly PlantedBug[] = [
  {
    name: "sweep-before-archive",
    what: "the sweep removes compacted revisions that are not archived yet",
    file: `${member}/member-archive.ts`,
    find: "!this.isSealing && (isOutOfSpace() || this.#isDiskLow()) ? Infinity : pendingAfter",
    replace: "Infinity",
    // The sweep leaves the revisions of a segment that is being written, so that must begin later than the sweep.
    setting: [
      {
        file: `${member}/member-archive.ts`,
        find: "const flushTime =",
        replace: "await scope.sleep(20); const flushTime =",
      },
    ],
    narrow: { ...crashes, compactEveryMs: 200, archive: "whole" },
    seed: 1,
  },
  {
    name: "segment-not-synced",
    what: "a segment gets its name before its bytes are on disk: a power loss tears it",
    file: `${library}/archive.ts`,
    find: "await file.datasync();",
    replace: "",
    narrow: { ...crashes, members: 1, archive: "whole" },
    seed: 1,
  },
  {
    name: "hole-read-over",
    what: "a member that was caught up by snapshot answers as if the revisions that it skipped had not happened",
    file: `${member}/member-archive.ts`,
    find: "this.catchUp.holes.at(-1)?.last ?? 0",
    replace: "0",
    narrow: { ...snapshots, compactEveryMs: 50, archive: "whole" },
    seed: 1,
  },
  {
    name: "erasure-misses-replaced-value",
    what: "an erasure leaves the copy of a value that the next change carries as its previous one",
    file: `${library}/erasure.ts`,
    find: "before: erase(change.key, change.before),",
    replace: "before: change.before && { ...change.before, isErased: true },",
    narrow: { ...crashes, archive: "whole" },
    seed: 1,
  },
  {
    name: "hold-ignored",
    what: "the size limit drops history that a tag holds",
    file: `${library}/retention.ts`,
    find: "summary.last > held || ",
    replace: "",
    narrow: { ...crashes, archive: "small" },
    seed: 1,
  },
];
