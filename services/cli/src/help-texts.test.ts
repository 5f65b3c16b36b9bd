// Proves that the help which the build precomputes is right on every machine.
import { execFileSync } from "node:child_process";
import { ownModulesFlag, usualDataDir } from "@keelson/supervisor";
import { expect, test } from "vitest";
import { commands } from "./catalogue.ts";
import { helpTemplates } from "./help-texts.precomputed.ts";
import { helpTexts } from "./help-texts.ts";

test("the texts are those of the commands, and only wrappers of other programs lack one", () => {
  expect(helpTexts.map(({ help }) => help)).toEqual(commands.map(({ help }) => help));
  const wrappers = helpTexts.filter(({ passesHelpOn }) => passesHelpOn).map(({ name }) => name);
  expect(wrappers).toEqual(["kubectl", "etcdctl", "crictl"]);
});

test("no template has the default data directory of the machine that builds it", () => {
  const mention = new RegExp(`[ (]${usualDataDir.replaceAll(".", "\\.")}(?![\\w-])`);
  expect(commands.some(({ help }) => mention.test(help))).toBe(true);
  expect(helpTemplates.flatMap(({ parts }) => parts.filter((part) => mention.test(part)))).toEqual([]);
});

test("another user in another directory gets the same templates", { timeout: 60_000 }, () => {
  const module = JSON.stringify(new URL("help-texts.precomputed.ts", import.meta.url).href);
  const script = `process.stdout.write(JSON.stringify((await import(${module})).helpTemplates))`;
  const names = ["HOME", "USER", "TMPDIR", "KUBECONFIG", "XDG_CACHE_HOME", "XDG_DATA_HOME", "XDG_STATE_HOME"];
  const env = { ...process.env, ...Object.fromEntries(names.map((name) => [name, "/elsewhere"])) };
  const printed = execFileSync(process.execPath, [ownModulesFlag, "--input-type=module", "-e", script], {
    cwd: "/",
    env,
  });
  expect(JSON.parse(String(printed))).toEqual(helpTemplates);
});
