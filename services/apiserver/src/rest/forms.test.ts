// Tests that objects are returned correctly whether this release, an earlier one or another writer stored them.
import { builtinKinds, type Kind, type KubeObject } from "@keelson/api";
import { must, text, utf8 } from "@keelson/base";
import { describe, expect, it } from "vitest";
import { CachedObject, encodeStored, keepEncoding } from "../cache/cached-object.ts";
import { itemPieces, storedBytes, wholeBytes, writtenBytes } from "./forms.ts";
import { SharedFrames } from "./shared-frames.ts";

const kind: Kind = must(builtinKinds.byResource("", "v1", "configmaps"), "the kind is built in");
const object: KubeObject = {
  data: { key: '{"metadata":{' },
  metadata: { name: "a", namespace: "b", resourceVersion: "3", labels: { é: "ü" } },
  apiVersion: "v1",
  kind: "ConfigMap",
};
const now = { ...object, metadata: { ...object.metadata, resourceVersion: "7" } };
const cached = (value: Uint8Array): CachedObject => new CachedObject(utf8("/registry/configmaps/b/a"), value, 7, 3);
const parsed = (...pieces: readonly Uint8Array[]): unknown => JSON.parse(pieces.map((piece) => text(piece)).join(""));

describe("an object", () => {
  it.each([
    ["this release", encodeStored(object)],
    [
      "an earlier one, in another order",
      utf8(JSON.stringify({ ...object, metadata: { name: "a", namespace: "b", labels: { é: "ü" } } })),
    ],
  ])("stored by %s is shown at its revision", (_who, value) => {
    const { apiVersion: _apiVersion, kind: _kind, ...item } = now;
    expect(parsed(wholeBytes(cached(value), kind))).toEqual(now);
    expect(parsed(...itemPieces(cached(value), kind))).toEqual(item);
    expect(parsed(...itemPieces(cached(value), kind, false))).toEqual(item);
  });

  it("is told to its writer as it was stored", () => {
    const written = writtenBytes(keepEncoding(now, encodeStored(object)), kind);
    expect(parsed(written ?? utf8("null"))).toEqual(now);
    expect(written).toEqual(storedBytes(cached(encodeStored(object)), kind));
    expect(writtenBytes({ ...now }, kind)).toBeUndefined();
  });

  it("that is none breaks no list, even if it begins like one", () => {
    const broken = cached(encodeStored(object).subarray(0, -1));
    expect(parsed(...itemPieces(broken, kind))).toEqual({ metadata: { resourceVersion: "7" } });
  });
});

it("frames of events are kept for the next watch, and forgotten in their order", () => {
  const frames = new SharedFrames();
  const objects = Array.from({ length: 40 }, () => cached(utf8("{}")));
  for (const each of objects) frames.keep(each, "+", new Uint8Array(1024 * 1024));
  expect(frames.find(objects.at(-1) as CachedObject, "+")?.length).toBe(1024 * 1024);
  expect(frames.find(objects.at(-1) as CachedObject, "=")).toBeUndefined();
  const kept = objects.filter((each) => frames.find(each, "+") !== undefined);
  expect(kept).toEqual(objects.slice(-kept.length));
  expect(kept.length).toBeLessThan(10);
});
