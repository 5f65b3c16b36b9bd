// The client side of the application. The runner connects to a Unix socket, which no fault of the network affects, and sends
// one line with the probes. It gets a line for each attempt until it disconnects.
import { rmSync } from "node:fs";
import { createServer, type Socket } from "node:net";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { type Caller, openCaller } from "./callers.ts";
import { type Attempt, monotonicMs, type Probe } from "./probe.ts";

/** The application's Service keeps a client with its pod for this long after the last connection. */
export const affinitySeconds = 2;

/** Serves until the process ends. */
export function serveProber(socketPath: string): void {
  rmSync(socketPath, { force: true }); // from before a reboot
  createServer((runner) => {
    const lines = createInterface(runner).on("error", () => runner.destroy());
    lines.once("line", (line) => {
      for (const probe of JSON.parse(line) as readonly Probe[]) void repeat(probe, runner);
    });
  }).listen(socketPath);
}

async function repeat({ id, call, periodMs }: Probe, runner: Socket): Promise<void> {
  let caller: Caller | undefined;
  while (runner.writable) {
    caller ??= await openCaller(call);
    if (caller === undefined) {
      // The ties to other pods must expire before the next try.
      await sleep(call.kind === "affinity" ? affinitySeconds * 1_000 + 200 : 500);
      continue;
    }
    const startedMs = monotonicMs();
    const report = (outcome: Pick<Attempt, "node" | "error">): void => {
      if (runner.writable) runner.write(`${JSON.stringify({ probe: id, startedMs, ...outcome })}\n`);
    };
    caller.attempt().then(
      (node) => report({ node }),
      (error: unknown) => report({ error: String(error) }),
    );
    await sleep(periodMs);
  }
  caller?.close?.();
}
