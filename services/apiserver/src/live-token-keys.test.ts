// Proves that changed service-account keys are used after a reload, and that unusable ones are not.
import { expect, test } from "vitest";
import { liveTokenKeys } from "./live-token-keys.ts";
import type { TokenKeys } from "./world.ts";

function parse(signing = "", verifying: readonly string[] = []): TokenKeys {
  if (signing === "damaged") throw new Error("not a key");
  return {
    algorithms: [],
    sign: () => Promise.resolve(signing),
    verify: (token) => Promise.resolve(verifying.includes(token) ? {} : undefined),
    jwks: () => Promise.resolve({ keys: [] }),
  };
}

test("keys follow their files", async () => {
  const files: Record<string, string> = { key: "old", pub: "old" };
  const read = (path: string): string => files[path] ?? "";
  const keys = liveTokenKeys({ signingKeyFile: "key", issuerKeyFiles: ["pub"] }, { read, parse });
  Object.assign(files, { key: "new", pub: "new" });
  expect(keys.reload()).toBe(true);
  expect([await keys.sign({}), await keys.verify("old"), await keys.verify("new")]).toEqual(["new", undefined, {}]);
  files["key"] = "damaged";
  expect(() => keys.reload()).toThrow("not a key");
  expect(await keys.sign({})).toBe("new");
});
