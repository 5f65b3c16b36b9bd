// Tests that our images can be pushed to a registry and read back intact, and that a password is enforced.
import { createHash } from "node:crypto";
import { packImage } from "@keelson/images";
import { afterAll, expect, test } from "vitest";
import { push } from "./push.ts";
import { hasRegistry, startRegistry, type Registry } from "./server.ts";

const running: Registry[] = [];
afterAll(() => Promise.all(running.map(({ stop }) => stop())));

async function start(password: boolean): Promise<Registry> {
  const registry = await startRegistry({ password });
  running.push(registry);
  return registry;
}

test.skipIf(!hasRegistry)("an image that was pushed is there under its name, byte for byte", async () => {
  const registry = await start(false);
  const image = packImage("pause");
  await push(registry, "library/pause:3", image);
  await push(registry, "library/pause:4", image);

  const accept = { headers: { accept: image.manifest.mediaType } };
  const manifest = await fetch(`${registry.url}/v2/library/pause/manifests/3`, accept);
  expect(manifest.headers.get("docker-content-digest")).toBe(image.manifest.digest);
  const layer = await fetch(`${registry.url}/v2/library/pause/blobs/${image.layers[0]?.digest}`);
  const bytes = Buffer.from(await layer.arrayBuffer());
  expect(`sha256:${createHash("sha256").update(bytes).digest("hex")}`).toBe(image.layers[0]?.digest);
  expect(await (await fetch(`${registry.url}/v2/library/pause/tags/list`)).json()).toMatchObject({ tags: ["3", "4"] });
});

test.skipIf(!hasRegistry)("with a password nobody pushes or pulls without it", async () => {
  const registry = await start(true);
  const image = packImage("pause");
  await push(registry, "private/pause:1", image);
  await expect(push({ ...registry, login: undefined }, "private/pause:1", image)).rejects.toThrow(/401/);
  expect((await fetch(`${registry.url}/v2/private/pause/manifests/1`)).status).toBe(401);
});
