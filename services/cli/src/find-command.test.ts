// Proves that loading a command by itself finds the same one as the catalogue.
import { expect, test } from "vitest";
import { commands } from "./catalogue.ts";
import { commandModules, findCommand, requirePlatform } from "./find-command.ts";

test("every command is found by its name", async () => {
  for (const command of commands)
    expect(await findCommand([...command.name.split(" "), "x"]), command.name).toBe(command);
  expect(Object.keys(commandModules).filter((words) => !commands.some(({ name }) => name.startsWith(words)))).toEqual(
    [],
  );
  expect(await findCommand(["test-cluster"])).toBeUndefined();
  expect(await findCommand(["constructor"])).toBeUndefined();
});

test("a command that needs Linux says so", () => {
  expect(() => requirePlatform({ name: "node list" }, "darwin")).toThrow("node list needs Linux");
  expect(() => requirePlatform({ name: "envtest" }, "win32")).toThrow("needs Linux or macOS");
  expect(() => requirePlatform({ name: "test-cluster start" }, "win32")).not.toThrow();
  expect(() => requirePlatform({ name: "up" }, "linux")).not.toThrow();
});
