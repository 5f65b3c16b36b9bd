// Fuzzing: runs the property tests in rounds, each with a new seed, until the time is up or one fails. Further arguments choose
// test files. Repeat a round with `node test/runners/nightly/fuzz/main.ts --seed N FILE`.
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { repository } from "../../../static/docs/documents.ts";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { seed: { type: "string", default: "1" }, minutes: { type: "string", default: "0" } },
});
const firstSeed = Number(values.seed);
const untilMs = performance.now() + Number(values.minutes) * 60_000;
if (!Number.isSafeInteger(firstSeed) || !Number.isFinite(untilMs)) {
  process.stderr.write("--seed takes an integer and --minutes a number\n");
  process.exit(1);
}

/** Below the timeouts that single tests set. A slow property gets its further runs from further rounds. */
const propertyMsMax = 8_000;
/** A property's share of each minute, so that one round of all of them fits into the time. */
const propertyMsPerMinute = 200;
const propertyMs = Math.min(propertyMsMax, Number(values.minutes) * propertyMsPerMinute || propertyMsMax);

const vitest = [
  join(repository, "node_modules/vitest/vitest.mjs"),
  "run",
  "--config=test/runners/nightly/fuzz/vitest.config.ts",
];
let seed = firstSeed;
do {
  process.stdout.write(`seed ${seed}\n`);
  const env = { ...process.env, KEELSON_FUZZ_SEED: String(seed), KEELSON_FUZZ_PROPERTY_MS: String(propertyMs) };
  const { status } = spawnSync(process.execPath, [...vitest, ...positionals], {
    cwd: repository,
    env,
    stdio: "inherit",
  });
  if (status !== 0) {
    process.stdout.write(
      `a property failed; repeat it with: node test/runners/nightly/fuzz/main.ts --seed ${seed} FILE\n`,
    );
    process.exit(1);
  }
  seed++;
} while (performance.now() < untilMs);
process.stdout.write(`every property held with seeds ${firstSeed} to ${seed - 1}\n`);
