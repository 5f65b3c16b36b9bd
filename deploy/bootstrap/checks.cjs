// The commands of `npm run check`, in order.
"use strict";

const staticChecks = [
  ["oxfmt", "--check", "."],
  ["oxlint", "--type-aware", "--deny-warnings"],
  ...["f0", "f1", "f2", "f3", "world", "web"].map((layer) => ["tsc", "-p", `tsconfig/${layer}.json`]),
];

/** `npm test` runs it too, so CI checks with `--no-tidy`. */
const tidy = ["vitest", "run", "--config", "test/static/tidy/vitest.config.ts", "--no-isolate", "--reporter=dot"];

module.exports = { staticChecks, tidy };
