// Proves that a server starts a burst of calls in rounds, so that timers and other clients run in between, and that it
// answers all of them.
import { expect, it } from "vitest";
import { unary } from "@keelson/ports";
import { textMethod } from "../../test/text-method.ts";
import { Intake } from "./intake.ts";
import { callStepsPerRound, roundShareMin } from "./limits.ts";
import { createGrpcClient } from "./rpc-client.ts";
import { createGrpcServer } from "./rpc-server.ts";

const Echo = textMethod("/test.Echo/Echo", false);
const logger = { log: () => {}, with: () => logger };

it("a burst is begun over many turns, and answered whole", async () => {
  const calls = { ofTurn: 0, most: 0 };
  const server = await createGrpcServer({ logger }).listen(
    { address: "127.0.0.1:0", tls: undefined, maxRequestBytes: 1024 },
    [
      unary(Echo, async (request) => {
        if (calls.ofTurn++ === 0) setImmediate(() => (calls.ofTurn = 0));
        calls.most = Math.max(calls.most, calls.ofTurn);
        return request;
      }),
    ],
  );
  const channel = createGrpcClient().connect(server.address, undefined);
  await channel.unary(Echo, "connected");
  const texts = Array.from({ length: 9_000 }, (_, i) => `call ${i}`);
  expect(await Promise.all(texts.map((text) => channel.unary(Echo, text)))).toEqual(texts);
  expect(calls.most).toBeLessThanOrEqual(2 * callStepsPerRound);
  channel.close();
  await server.close(0);
});

it.each([
  [1, 100],
  [4, 25],
  [50, roundShareMin],
])("%i busy connections take %i steps each in a round, and a quiet one does not wait", async (count, share) => {
  const intake = new Intake(100);
  const connections = Array.from({ length: count }, () => ({ round: 0, steps: 0 }));
  const round = () =>
    connections.map((taken) => {
      while (intake.step(taken));
      intake.wait(() => {});
      return taken.steps;
    });
  round();
  await new Promise((resolve) => setImmediate(resolve));
  expect(round()).toEqual(connections.map(() => share));
  expect(intake.step({ round: 0, steps: 0 })).toBe(true);
});
