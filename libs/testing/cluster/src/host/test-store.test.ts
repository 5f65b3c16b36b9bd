// No write of the API server lands during a reset, and none that was decided before it lands afterwards.
import { expect, test } from "vitest";
import { revisionBytes, valueBytesMax } from "./limits.ts";
import { TestStore } from "./test-store.ts";

const value = new Uint8Array(10);
const rejected = { code: "store.reset" };

test("during a reset the API server reads, and only the reset writes", async () => {
  const store = new TestStore({ wallMs: () => 0 });
  await store.exclusively(async (own) => {
    const { revision } = await own.create("a", value);
    await expect(store.client.create("b", value)).rejects.toMatchObject(rejected);
    await expect(store.client.update("a", value, revision)).rejects.toMatchObject(rejected);
    await expect(store.client.delete("a", revision)).rejects.toMatchObject(rejected);
    expect(await store.client.revision()).toBe(revision);
  });
});

test("afterwards only older requests are rejected, even if the reset has failed", async () => {
  let nowMs = 1_000;
  const store = new TestStore({ wallMs: () => nowMs });
  const write = (at: number) => store.client.create(`at-${at}`, value, { cause: { at } });
  await expect(store.exclusively(() => Promise.reject(new Error("lost")))).rejects.toThrow("lost");
  await expect(write(999)).rejects.toMatchObject(rejected);
  await expect(write(1_000)).resolves.toMatchObject({ ok: true });
  await expect(store.client.create("without a cause", value)).resolves.toMatchObject({ ok: true });
  nowMs = 500;
  await expect(write(500)).resolves.toMatchObject({ ok: true });
});

test("an object and the history have limits", async () => {
  const { client } = new TestStore({ wallMs: () => 0 }, revisionBytes);
  await expect(client.create("a", new Uint8Array(valueBytesMax + 1))).rejects.toMatchObject({
    code: "store.too-large",
  });
  await client.create("a", value);
  await expect(client.create("b", value)).rejects.toMatchObject({ code: "store.no-space" });
});
