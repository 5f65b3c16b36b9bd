// Tests that watches and single objects in protobuf match their JSON form, and that other clients still get JSON.
import { decodeStored, encodeProtobufListItem, encodeProtobufObject, protobufListItemIn } from "@keelson/api";
import { concatBytes, text } from "@keelson/base";
import { createVirtualClock } from "@keelson/sim";
import { ByteReader } from "@keelson/wire";
import { beforeEach, expect, it } from "vitest";
import { createTestServer, type TestAnswer, type TestServer } from "../testing/test-server.ts";

const pods = "/api/v1/namespaces/default/pods";
const protobuf = "application/vnd.kubernetes.protobuf";
const headers = { accept: `${protobuf},application/json` };
let test: TestServer;
beforeEach(async () => {
  test = await createTestServer(createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve))));
});

function eventsOf(watch: TestAnswer): unknown[] {
  return watch.writes.map((frame) => {
    expect(new DataView(frame.buffer, frame.byteOffset).getUint32(0)).toBe(frame.length - 4);
    const event = new ByteReader(frame, 4);
    expect(event.tag()).toBe(0x0a);
    const type = text(event.bytes());
    expect(event.tag()).toBe(0x12);
    const extension = event.nested();
    expect(extension.tag()).toBe(0x0a);
    const decoded = decodeStored(extension.bytes());
    return { type, object: decoded.ok ? (JSON.parse(JSON.stringify(decoded.object)) as unknown) : decoded.message };
  });
}

it("has the same events as a watch in JSON", async () => {
  const path = `${pods}?watch=true`;
  const [binary, json] = [await test.send({ path, headers }), await test.send({ path })];
  const containers = [{ name: "web", image: "web", resources: { requests: { cpu: "250m" } }, args: ["größer", ""] }];
  await test.send({
    method: "POST",
    path: "/api/v1/namespaces/default/serviceaccounts",
    body: { metadata: { name: "default" } },
  });
  await test.send({ method: "POST", path: pods, body: { metadata: { name: "a" }, spec: { containers } } });
  const merge = { "content-type": "application/merge-patch+json" };
  await test.send({ method: "PATCH", path: `${pods}/a`, headers: merge, body: { metadata: { labels: { a: "" } } } });
  await test.send({ method: "DELETE", path: `${pods}/a` });
  await expect.poll(() => json.events().at(-1)?.type).toBe("DELETED");
  expect(binary.headers["content-type"]).toBe(`${protobuf};stream=watch`);
  expect(eventsOf(binary)).toEqual(json.events());
});

it("one object is protobuf too, for its writer and for who reads it", async () => {
  const path = "/api/v1/namespaces/default/configmaps";
  const body = { metadata: { name: "a" }, data: { size: "größer" } };
  const made = await test.send({ method: "POST", path, headers, body });
  const read = await test.send({ path: `${path}/a`, headers });
  const object = (await test.send({ path: `${path}/a` })).json();
  expect([made.code, read.code]).toEqual([201, 200]);
  for (const answer of [made, read]) {
    expect(answer.headers["content-type"]).toBe(protobuf);
    expect(decodeStored(concatBytes(answer.writes))).toEqual({ ok: true, object });
  }
});

it("ends its initial events with a bookmark", async () => {
  const query = "watch=true&sendInitialEvents=true&allowWatchBookmarks=true&resourceVersionMatch=NotOlderThan";
  const watch = await test.send({ path: `${pods}?${query}`, headers });
  const metadata = { annotations: { "k8s.io/initial-events-end": "true" } };
  await expect.poll(() => eventsOf(watch)).toMatchObject([{ type: "BOOKMARK", object: { kind: "Pod", metadata } }]);
});

it.each([
  `application/json,${protobuf}`,
  `${protobuf};q=0,application/json`,
  `${protobuf};as=Table;g=meta.k8s.io;v=v1,application/json`,
])("is not what %s gets", async (accept) => {
  const watch = await test.send({ path: `${pods}?watch=true`, headers: { accept } });
  expect(watch.headers["content-type"]).toBe("application/json");
});

it("a list item that is taken from a watch's encoding equals one that is encoded for the list", () => {
  for (const length of [0, 100, 20_000]) {
    const object = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "a" }, data: { a: "ö".repeat(length) } };
    const envelope = encodeProtobufObject("core.v1.ConfigMap", object) ?? expect.unreachable();
    expect(protobufListItemIn(envelope)).toEqual(encodeProtobufListItem("core.v1.ConfigMap", object));
  }
});
