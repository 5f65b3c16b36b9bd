// The probe takes every form of address that a store endpoint or a peer can have.
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { createNodeNetProbe } from "./net-probe.ts";

test("it probes a Unix socket", async () => {
  const directory = mkdtempSync(join(tmpdir(), "keelson-probe-"));
  const server = createServer((socket) => socket.destroy()).listen(join(directory, "socket"));
  onTestFinished(() => {
    server.close();
    rmSync(directory, { recursive: true });
  });
  await once(server, "listening");
  expect(await createNodeNetProbe().probe(`unix:${directory}/socket`, 60_000)).toBe("accepted");
  expect(await createNodeNetProbe().probe(`unix:${directory}/missing`, 60_000)).toBe("silent");
});
