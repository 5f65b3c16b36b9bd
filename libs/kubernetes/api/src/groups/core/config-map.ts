// The strategy of ConfigMap.
import type { ConfigMap } from "../../gen/core-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";
import { configKeyProblems } from "../../validation/names.ts";
import type { Problems } from "../../validation/problems.ts";
import { byteLength } from "../../values/byte-length.ts";
import { base64Length, dataBytesMax, validateImmutable } from "./immutable-data.ts";

const configMapPrinter = printer<ConfigMap>(["Name", "#Data", "Age"], (map, nowMs) => [
  nameOf(map),
  Object.keys(map.data ?? {}).length + Object.keys(map.binaryData ?? {}).length,
  ageOf(map, nowMs),
]);

export const configMapStrategy = defineStrategy<ConfigMap>({
  validate: validateConfigMap,
  validateUpdate: validateConfigMapUpdate,
  printer: configMapPrinter,
});

function validateConfigMap(map: ConfigMap, problems: Problems): void {
  let bytes = 0;
  for (const [key, value] of Object.entries(map.data ?? {})) {
    problems.at("data").key(key).invalidAll(key, configKeyProblems(key));
    if (Object.hasOwn(map.binaryData ?? {}, key))
      problems.at("data").key(key).invalid(key, "duplicate of key present in binaryData");
    bytes += byteLength(value);
  }
  for (const [key, value] of Object.entries(map.binaryData ?? {})) {
    problems.at("binaryData").key(key).invalidAll(key, configKeyProblems(key));
    bytes += base64Length(value);
  }
  if (bytes > dataBytesMax) problems.key("").tooLong(dataBytesMax);
}

function validateConfigMapUpdate(map: ConfigMap, old: ConfigMap, problems: Problems): void {
  validateImmutable(map, old, ["data", "binaryData"], problems);
}
