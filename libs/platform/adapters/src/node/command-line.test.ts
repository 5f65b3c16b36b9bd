// Proves which program is started on Windows, and that cmd.exe interprets none of a batch file's arguments.
import { createPrng } from "@keelson/base";
import { expect, test } from "vitest";
import { windowsCommandLine } from "./command-line.ts";

const files = new Set(["helm.exe", "bin\\helm.exe", "C:\\My Tools\\helm.exe", "C:\\npm\\login", "C:\\npm\\login.cmd"]);
const lineOf = (command: string, args: readonly string[] = [], Path = '.;;bin;"C:\\My Tools";C:\\npm') =>
  windowsCommandLine(command, args, { env: { Path, SystemRoot: "D:\\W" }, isFile: (path) => files.has(path) });

test("a program comes from the absolute folders of PATH", () => {
  expect(lineOf("helm", ["100%"])).toEqual({ file: "C:\\My Tools\\helm.exe", args: ["100%"], options: {} });
  expect(() => lineOf("helm.exe", [], ".;;bin")).toThrow("cannot run helm.exe");
});

test("a batch file runs in the system's cmd.exe", () => {
  const { file, args } = lineOf("C:/npm/login", ["get-token", "a b\\", '"&calc', ""]);
  expect(file).toBe("D:\\W\\System32\\cmd.exe");
  expect(args.at(-1)).toBe(String.raw`""C:\npm\login.cmd" get-token "a b\\" """&calc" """`);
  expect(() => lineOf("login", ["%PATH%"])).toThrow("cannot have %");
});

test("no operator of cmd.exe is ever outside of quotes", () => {
  const prng = createPrng(1);
  const word = (): string => Array.from({ length: prng.u32() % 6 }, () => 'a "\\&|<>^('[prng.u32() % 10]).join("");
  for (let round = 0; round < 500; round++) {
    const line = lineOf("login", [word(), word()]).args.at(-1) ?? "";
    expect(line.slice(1, -1).replaceAll(/"[^"]*"/g, "")).toMatch(/^[a ]*$/);
  }
});
