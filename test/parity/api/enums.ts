// The values of enumerated fields. Keelson's schema does not have them, so they are recorded from upstream's OpenAPI.
import { readFileSync, writeFileSync } from "node:fs";
import { findDefinition } from "@keelson/api";
import type { FieldFacts } from "./cases.ts";
import { testdata } from "./fixtures.ts";
import type { Send } from "./requests.ts";

type Schema = { readonly enum?: string[]; readonly items?: Schema; readonly properties?: Record<string, Schema> };

const file = `${testdata}recorded/enums.json`;

export function readEnums(): FieldFacts["enums"] {
  return JSON.parse(readFileSync(file, "utf8")) as FieldFacts["enums"];
}

export async function recordEnums(send: Send): Promise<void> {
  const index = await send({ method: "GET", path: "/openapi/v3" });
  const lines = new Set<string>();
  for (const path of Object.keys(index.body["paths"] ?? {}).filter((each) => /\/v\d$/.test(each))) {
    const { body } = await send({ method: "GET", path: `/openapi/v3/${path}` });
    const { schemas = {} } = (body["components"] ?? {}) as { readonly schemas?: Record<string, Schema> };
    for (const [longName, { properties = {} }] of Object.entries(schemas)) {
      const name = longName.split(".").slice(-3).join(".");
      for (const [field, schema] of findDefinition(name) === undefined ? [] : Object.entries(properties)) {
        const values = schema.enum ?? schema.items?.enum;
        if (values !== undefined) lines.add(`"${name}.${field}": ${JSON.stringify(values)}`);
      }
    }
  }
  writeFileSync(file, `{\n${[...lines].sort().join(",\n")}\n}\n`);
}
