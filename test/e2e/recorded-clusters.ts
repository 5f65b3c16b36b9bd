// The clusters of earlier releases in test/compat, whose README describes them.
import { execFileSync } from "node:child_process";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { eventually, type Ran } from "./local-cluster.ts";

export function unpack(archive: string, folder: string): void {
  mkdirSync(folder, { recursive: true });
  const path = join(import.meta.dirname, "../compat", archive);
  execFileSync("tar", ["--no-same-owner", "-xzf", path, "-C", folder]);
}

/** The stored objects are what they were, and controllers act on them. */
export async function expectShop(kubectl: (...words: string[]) => Promise<Ran>): Promise<void> {
  const get = async (object: string, path: string): Promise<string> => {
    const { code, out, err } = await kubectl("-n", "shop", "get", object, "-o", `jsonpath={${path}}`);
    if (code !== 0) throw new Error(err);
    return out;
  };
  expect(await eventually("the custom resource", () => get("widget/one", ".spec.sizes[*]"), 90_000)).toBe("1 2");
  expect(await get("configmap/settings", ".data.greeting")).toBe("größer");
  expect(await get("secret/login", ".data.password")).toBe(btoa("pw"));
  expect(await get("service/web", ".spec.ports[0].port")).toBe("80");
  expect(await get("deployment/web", ".spec.replicas")).toBe("2");
  expect(await kubectl("-n", "shop", "scale", "deployment/web", "--replicas=3")).toMatchObject({ code: 0 });
  await eventually("a third replica", async () => (await get("deployment/web", ".status.replicas")) === "3", 60_000);
}
