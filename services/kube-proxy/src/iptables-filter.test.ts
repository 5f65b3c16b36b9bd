// Proves which programs a write runs. ../proof/packets.test.ts proves what the rules do.
import type { Forward } from "@keelson/netrules";
import type { Programs } from "@keelson/ports";
import { expect, test } from "vitest";
import { IptablesFilter } from "./iptables-filter.ts";

const wholeWrite = ["iptables-save nat", "iptables-restore nat", "iptables-save filter", "iptables-restore filter"];

function web(addresses: readonly string[], more: Partial<Forward> = {}): readonly Forward[] {
  const everywhere = addresses.map((address) => ({ address, port: 8080 }));
  const service = { name: "default/web:", family: 4, protocol: "TCP", port: 80, clusterIp: "10.96.0.1" };
  return [{ ...service, externalIps: [], sourceRanges: new Map(), everywhere, here: [], ...more } as Forward];
}

/** Its `iptables-save` prints what was last restored, and the hooks from before. */
async function writtenFilter() {
  const kernel = { tables: new Map<string, string>(), refuses: false };
  const calls: string[] = [];
  const run: Programs["run"] = async (command, args, { input = "" } = {}) => {
    const table = /^\*(\w+)/.exec(input)?.[1] ?? args.at(-1);
    calls.push(`${command} ${table}`);
    const key = `${command.split("-")[0]} ${table}`;
    if (command.endsWith("-save")) return { code: 0, stdout: kernel.tables.get(key) ?? "", stderr: "" };
    const hooks = kernel.tables.get(key)?.match(/^-A (?!KEELSON).*\n/gm) ?? [];
    if (!kernel.refuses) kernel.tables.set(key, hooks.join("") + input.replaceAll("-I ", "-A "));
    return { code: Number(kernel.refuses), stdout: "", stderr: "" };
  };
  const filter = new IptablesFilter({ run }, { clusterCidrs: [], masqueradeAll: false });
  const write = async (): Promise<readonly string[]> => {
    calls.length = 0;
    await filter.write();
    return [...calls];
  };
  filter.begin(undefined);
  filter.replace("default/web", web(["10.0.0.1", "10.0.0.2"]));
  expect(await write()).toEqual(wholeWrite);
  return { filter, kernel, write };
}

test("the loss of an endpoint takes one program, which removes its chain", async () => {
  const { filter, kernel, write } = await writtenFilter();
  filter.replace("default/web", web(["10.0.0.1"]));
  expect(await write()).toEqual(["iptables-restore nat"]);
  expect(kernel.tables.get("iptables nat")).toMatch(/^-X /m);
  expect(kernel.tables.get("iptables nat")).not.toContain("10.0.0.2");
});

test("after a failed check, every table is read and written again", async () => {
  const { filter, kernel, write } = await writtenFilter();
  expect(await filter.check()).toBe(true);
  kernel.tables.delete("iptables filter");
  expect(await filter.check()).toBe(false);
  expect(await write()).toEqual(wholeWrite);
  expect(await filter.check()).toBe(true);
});

test("a table whose write has failed is read before the next", async () => {
  const { filter, kernel, write } = await writtenFilter();
  filter.replace("default/web", web(["10.0.0.1"]));
  kernel.refuses = true;
  await expect(write()).rejects.toThrow("refused the rules");
  kernel.refuses = false;
  expect(await write()).toEqual(["iptables-save nat", "iptables-restore nat"]);
});

test("the rules of the last IPv6 Service go with it", async () => {
  const { filter, kernel, write } = await writtenFilter();
  filter.replace("default/six", web(["fd00::5"], { name: "default/six:", family: 6, clusterIp: "fd01::1" }));
  await write();
  expect(kernel.tables.get("ip6tables nat")).toContain("fd01::1");
  filter.replace("default/six", []);
  await write();
  expect(kernel.tables.get("ip6tables nat")).not.toContain("fd01::1");
});
