// Proves that a supervisor which closes its idle connections is not reported as gone.
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { askControl } from "./control.ts";

test("a request is answered although the idle timeout expires just as it is sent", async () => {
  const folder = mkdtempSync(join(tmpdir(), "keelson-control-"));
  const path = join(folder, "control.sock");
  const server = createServer((_request, response) => response.end("[]")).listen(path);
  onTestFinished(() => {
    server.close();
    rmSync(folder, { recursive: true });
  });
  await once(server, "listening");
  await askControl(path, "GET", "/processes");
  await setImmediate();
  const answer = askControl(path, "GET", "/processes");
  server.closeIdleConnections();
  expect(await answer).toEqual([]);
});
