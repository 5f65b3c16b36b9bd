// Whatever a registries file holds, it is rejected with a message, or gives files inside their directory and one line per value.
import { AppError } from "@keelson/base";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { parseRegistries } from "./registries-file.ts";
import { hostFiles, registrySection } from "./registry-config.ts";

const text = fc.oneof(
  fc.string({ unit: "binary" }),
  fc.constantFrom("..", "a/b", '"\n[x]', "http://a.test/v2/b", "b.test"),
);
const host = fc.oneof(
  { weight: 9, arbitrary: fc.constantFrom("*", "docker.io", "a.test:5000") },
  { weight: 1, arbitrary: text },
);
const byHost = (value: fc.Arbitrary<unknown>) =>
  fc.dictionary(host, fc.oneof({ weight: 9, arbitrary: value }, { weight: 1, arbitrary: fc.jsonValue() }), {
    maxKeys: 2,
  });
const file = fc.record({
  mirrors: byHost(fc.record({ endpoint: fc.array(text, { maxLength: 2 }) })),
  configs: byHost(fc.record({ auth: fc.record({ username: text, password: text }) })),
});

test("no file escapes containerd's configuration", async () => {
  let accepted = 0;
  const property = fc.property(file, (value) => {
    let registries;
    try {
      registries = parseRegistries(JSON.stringify(value), () => "");
    } catch (error) {
      expect(error).toBeInstanceOf(AppError);
      return;
    }
    accepted++;
    for (const path of hostFiles(registries).keys()) expect(path).toMatch(/^[\w[][^/]*\/[\w.-]+$/);
    const logins = Object.values(registries.configs).filter(({ auth }) => auth !== undefined).length;
    expect(registrySection(registries, "/hosts").split("\n")).toHaveLength(3 + 3 * logins);
  });
  await fc.assert(property, { seed: 1, numRuns: 300 });
  expect(accepted).toBeGreaterThan(30);
});
