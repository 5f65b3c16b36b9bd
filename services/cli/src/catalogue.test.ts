// Proves that no command accepts a flag or an argument that it does not have.
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { messageOf } from "@keelson/base";
import { afterAll, expect, test } from "vitest";
import { commands } from "./catalogue.ts";
import type { Command } from "./command.ts";

const folder = mkdtempSync(join(tmpdir(), "keelson-catalogue-"));
afterAll(() => rmSync(folder, { recursive: true }));

/** These hand their arguments to another program, which judges them. */
const tools = ["kubectl", "etcdctl", "crictl", "node shell", "chaos"];
/** These take any number of arguments. */
const variadic = ["at", "plan", "image load", "image remove", "token delete", "store import status"];
const checked = commands.filter(({ name }) => !tools.includes(name));

/** Returns why the command has failed. It is pointed at an empty folder, in case it does run. */
async function failureOf(command: Command, argv: readonly string[]): Promise<string> {
  const target = ["data-dir", "root"].find((flag) => Object.hasOwn(command.flags, flag));
  let printed = "";
  const print = (text: string): void => void (printed += text);
  const context = { env: { HOME: folder }, out: print, err: print, problem: print, interactive: false, journal: false };
  const words = [...argv, ...(target === undefined ? [] : [`--${target}=${folder}`])];
  const code = await command.run(words, context).catch((error: unknown) => {
    expect(error).toMatchObject({ code: "cli.usage" });
    print(messageOf(error));
    return 1;
  });
  expect(code).not.toBe(0);
  expect(readdirSync(folder)).toEqual([]);
  return printed;
}

test.for(checked)("keelson $name rejects an unknown flag", async (command) => {
  expect(await failureOf(command, ["--no-such-flag=1"])).toMatch(/no-such-flag|name one shell/);
});

test.for(checked.filter(({ name }) => !variadic.includes(name)))(
  "keelson $name rejects stray arguments",
  async (command) => {
    const words = Array.from({ length: 5 }, () => "127.0.0.1:1");
    expect(await failureOf(command, words)).not.toBe("");
  },
);

test("keelson kubeconfig create grants no role by default", async () => {
  const create = commands.find(({ name }) => name === "kubeconfig create") ?? expect.fail();
  expect(await failureOf(create, ["ada"])).toContain("--role is required");
});
