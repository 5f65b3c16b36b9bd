// Proves on a small checkout that a program runs from its bundle while that is up to date, that it behaves the same,
// and that stack traces point to the sources.
import { spawnSync } from "node:child_process";
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { namingSources } from "@keelson/adapters/telemetry";
import { afterAll, beforeAll, expect, test } from "vitest";

const repository = join(import.meta.dirname, "../../../../..");
const checkout = mkdtempSync(join(tmpdir(), "keelson-bundles-"));
const hello = join(checkout, "services/hello/src/main.ts");
const words = join(checkout, "libs/text/words/src");

beforeAll(() => {
  for (const folder of ["own-modules", "bundles"])
    cpSync(
      join(repository, "libs/installer/supervisor/src", folder),
      join(checkout, "libs/installer/supervisor/src", folder),
      {
        recursive: true,
      },
    );
  for (const folder of ["node_modules", "services/hello/src", "services/no-program", "libs/text/words/src"])
    mkdirSync(join(checkout, folder), { recursive: true });
  symlinkSync(join(repository, "node_modules/rolldown"), join(checkout, "node_modules/rolldown"));
  for (const folder of ["services/hello", "libs/text/words", "libs/installer/supervisor"])
    writeFileSync(join(checkout, folder, "package.json"), '{ "type": "module" }');
  writeFileSync(
    hello,
    `import { word } from "../../../libs/text/words/src/word.ts";
const text: string = word();
process.stdout.write(\`\${text} → \${import.meta.filename}\`);
(await import("../../../libs/text/words/src/fail.ts")).fail();
`,
  );
  writeFileSync(join(checkout, "package-lock.json"), "{}");
  writeFileSync(join(words, "word.ts"), 'export const word = (): string => "hello";\n');
  writeFileSync(join(words, "fail.ts"), 'export function fail(): never {\n  throw new Error("lost");\n}\n');
});
afterAll(() => rmSync(checkout, { recursive: true, force: true }));

/** The program's output, and the location that it reports for its error. */
function run(env: Readonly<Record<string, string>> = {}): {
  readonly out: string;
  readonly failed: string | undefined;
} {
  const hooks = `--import=${join(checkout, "libs/installer/supervisor/src/own-modules/main.ts")}`;
  const { stdout, stderr } = spawnSync(process.execPath, [hooks, hello], {
    encoding: "utf8",
    env: { ...process.env, ...env },
  });
  return { out: stdout, failed: /^ +at .*\bfail \((.+)\)$/m.exec(namingSources(stderr) ?? "")?.[1] };
}

const required = { KEELSON_REQUIRE_BUNDLES: "1" };

function build(): { readonly status: number | null; readonly stderr: string } {
  return spawnSync(process.execPath, [join(checkout, "libs/installer/supervisor/src/bundles/main.ts")], {
    encoding: "utf8",
  });
}

test("a program runs from its bundle until a source changes, and sees its own place in both", () => {
  const inSources = `file://${words}/fail.ts:2:9`;
  const inBundle = `${words}/fail.ts:2`;
  expect(run()).toEqual({ out: `hello → ${hello}`, failed: inSources });

  expect(run(required).out).toBe("");

  expect(build().stderr).toBe("");
  expect(run(required).out).toBe(`hello → ${hello}`);
  expect(run()).toEqual({ out: `hello → ${hello}`, failed: inBundle });

  const currentSet = (): string => readlinkSync(join(checkout, "node_modules/.cache/keelson/programs"));
  const built = currentSet();
  expect(readFileSync(join(checkout, "node_modules/.cache/keelson", built, "hello.mjs"), "utf8")).toContain("\\u2192");
  const make = JSON.stringify(join(checkout, "libs/installer/supervisor/src/bundles/make.ts"));
  expect(spawnSync(process.execPath, ["-e", `require(${make}).buildBundles()`]).status).toBe(0);
  expect(currentSet(), "current bundles are not built again").toBe(built);

  writeFileSync(join(words, "word.ts"), 'export const word = (): string => "good day";\n');
  expect(run()).toEqual({ out: `good day → ${hello}`, failed: inSources });
  expect(run(required).out).toBe("");
});

test.runIf(process.platform === "linux")("a process is named after its program, and keeps its command line", () => {
  writeFileSync(
    hello,
    `import { readFileSync } from "node:fs";
process.stdout.write(readFileSync("/proc/self/comm", "utf8") + readFileSync("/proc/self/cmdline", "utf8").split("\\0")[2]);
`,
  );
  expect(run().out).toBe(`keelson-hello\n${hello}`);
});

test("a dependency that looks for files next to itself fails the build", () => {
  mkdirSync(join(checkout, "node_modules/addon"));
  writeFileSync(join(checkout, "node_modules/addon/index.js"), "module.exports = __dirname;\n");
  writeFileSync(hello, 'process.stdout.write((await import("addon")).default);\n');
  const { status, stderr } = build();
  expect(stderr).toContain("node_modules/addon/index.js uses __dirname and cannot be bundled");
  expect(status).toBe(1);
});
