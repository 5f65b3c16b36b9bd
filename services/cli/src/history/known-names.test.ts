// Tests that a misspelt name is an error that suggests the right one, and that an object without changes is none.
import { afterAll, expect, test } from "vitest";
import { onlyObject } from "./history-command.ts";
import { requireKnown } from "./known-names.ts";
import { connectToRecording } from "./recorded-connection.ts";

const stored = (kind: string, namespace: string, name: string) => ({
  ref: { group: "", resource: `${kind.toLowerCase()}s`, namespace, name },
  object: { apiVersion: "v1", kind, metadata: { name, ...(namespace !== "" && { namespace }) } },
});
const objects = [
  stored("Namespace", "", "shop"),
  stored("Namespace", "", "bank"),
  stored("ConfigMap", "shop", "settings"),
];
const connection = await connectToRecording({ revision: 10, objects, records: [] });
afterAll(() => connection.close());

test.each([{}, { object: "cm" }, { namespace: "shop" }, { object: "ConfigMap/settings", namespace: "shop" }])(
  "%j is known",
  async (scope) => {
    await expect(requireKnown(connection, scope)).resolves.toBeUndefined();
  },
);

test.each([
  [{ object: "cm/setings", namespace: "shop" }, /configmap\/setings .*; did you mean configmap\/settings -n shop\?$/],
  [{ object: "cm/settings", namespace: "bank" }, /did you mean configmap\/settings -n shop\?$/],
  [{ object: "cm", namespace: "shpo" }, /namespace\/shpo .*; did you mean namespace\/shop\?$/],
  [{ object: "cm/other", namespace: "shop" }, /^nothing is known of configmap\/other [^;]*$/],
])("%j is not", async (scope, message) => {
  await expect(requireKnown(connection, scope)).rejects.toThrow(message);
});

test("an object is KIND/NAME, KIND NAME or a revision, and a second one is not dropped", () => {
  expect([["cm/a"], ["cm", "a"], ["#12"], []].map(onlyObject)).toEqual(["cm/a", "cm/a", "12", ""]);
  expect(() => onlyObject(["cm/a", "cm/b"])).toThrow("unexpected argument: cm/b");
});
