// What `keelson feed` and `keelson relay` run in: a clock, a log, and a scope that a signal stops.
import { createNodeClock } from "@keelson/adapters/node";
import { createNodeTelemetry } from "@keelson/adapters/telemetry";
import type { Clock, LogLevel, Scope, Telemetry } from "@keelson/ports";
import { createScope } from "@keelson/process";
import type { CommandContext } from "../command.ts";

export type FeedWorld = AsyncDisposable & {
  readonly context: CommandContext;
  readonly clock: Clock;
  readonly scope: Scope;
  readonly telemetry: Telemetry;
  /** What is added here is released when the world is disposed. */
  readonly cleanup: AsyncDisposableStack;
};

export async function createFeedWorld(context: CommandContext, service: string, level: LogLevel): Promise<FeedWorld> {
  const clock = createNodeClock();
  const instance = `${service}-${process.pid}`;
  const telemetry = await createNodeTelemetry({ service, instance, level, otlpEndpoint: undefined });
  const onFailure = (task: string, cause: unknown): void => telemetry.logger.log("error", `${task} failed`, { cause });
  const scope = createScope(service, { clock, onFailure });
  for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => void scope.stop());
  const cleanup = new AsyncDisposableStack();
  const dispose = (): Promise<void> => scope.stop().then(() => cleanup.disposeAsync());
  return { context, clock, scope, telemetry, cleanup, [Symbol.asyncDispose]: dispose };
}
