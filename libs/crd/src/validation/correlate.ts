// Correlates parts of an updated object with the stored one: fields by name, and items of map lists by their keys.
import { isJsonObject } from "@keelson/api";
import type { Schema } from "../schema/schema.ts";

export function oldField(old: unknown, name: string): unknown {
  return isJsonObject(old) && Object.hasOwn(old, name) ? old[name] : undefined;
}

/** A lookup of a list's old items. Only lists of type map can be correlated. */
export function oldItems(old: unknown, schema: Schema | undefined): (item: unknown) => unknown {
  const keys = schema?.["x-kubernetes-list-map-keys"];
  if (!Array.isArray(old) || schema?.["x-kubernetes-list-type"] !== "map" || keys === undefined) return () => undefined;
  const byKey = new Map<string, unknown>(old.map((item) => [keyOfItem(item, keys), item]));
  return (item) => byKey.get(keyOfItem(item, keys));
}

/** The key fields of an item as text. */
export function keyOfItem(item: unknown, keys: readonly string[]): string {
  return JSON.stringify(keys.map((key) => oldField(item, key) ?? null));
}
