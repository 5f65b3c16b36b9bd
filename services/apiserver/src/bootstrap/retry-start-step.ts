// Repeats a step of the server's start while the store is unavailable. The store may come up later than this server, or
// lose its leader meanwhile.
import { AppError, messageOf } from "@keelson/base";
import type { ApiserverWorld } from "../world.ts";

const pauseMs = 250;

/** `step` must be idempotent, because it is also repeated after a write whose outcome is unknown. */
export async function retryStartStep<T>(
  { scope, telemetry }: Pick<ApiserverWorld, "scope" | "telemetry">,
  step: () => Promise<T>,
): Promise<T> {
  for (;;) {
    try {
      return await step();
    } catch (error) {
      const isTransient = error instanceof AppError && (error.retryable || error.code === "store.uncertain");
      if (!isTransient || scope.stopped) throw error;
      telemetry.logger.log("warn", "waiting for the store", { cause: messageOf(error) });
      await scope.sleep(pauseMs);
    }
  }
}
