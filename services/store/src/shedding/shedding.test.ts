// Proves which calls an unhealthy member refuses, and that it lets its clients back when it recovers.
import { utf8 } from "@keelson/base";
import type { RpcCallContext, RpcError, RpcMetadata } from "@keelson/ports";
import type { RaftGroup, RaftStatus } from "@keelson/replication";
import { etcdserverpb } from "@keelson/wire";
import { expect, test } from "vitest";
import { Shedding } from "./shedding.ts";

const { KV, Lease, Maintenance, Watch } = etcdserverpb;
const goClient = { "client-api-version": "3.7.0", "user-agent": "grpc-go/1.83.2" };
const refusal = "there is no connection available";

/** A member of a group of this size, with one client connection. Each call comes 200 ms after the last. */
function member(size = 3) {
  let nowMs = 0;
  let onHealth = (): void => {};
  const group = {
    health: "healthy" as RaftGroup["health"],
    onHealth: (callback: (health: RaftGroup["health"]) => void) => {
      onHealth = () => callback(group.health);
      return () => {};
    },
    status: () => ({ members: Array.from({ length: size }) }) as unknown as RaftStatus,
  };
  const shedding = new Shedding({ group, clock: { monoMs: () => nowMs }, scope: { onStop: () => () => {} } });
  const pongs: (() => void)[] = [];
  const holds: (() => boolean)[] = [];
  const connection: RpcCallContext["connection"] = {
    ping: (onPong) => void pongs.push(onPong),
    sendAway: (_holdMs, isWanted) => void holds.push(isWanted),
  };
  const contextOf = (metadata: RpcMetadata) => ({ metadata, connection }) as RpcCallContext;
  return {
    holds,
    become(health: RaftGroup["health"]): void {
      group.health = health;
      onHealth();
    },
    call(method: Parameters<Shedding["admit"]>[0], key = "key", metadata: RpcMetadata = goClient): string {
      pongs.shift()?.();
      nowMs += 200;
      try {
        shedding.admit(method, { key: utf8(key) }, contextOf(metadata));
        return "served";
      } catch (error) {
        return (error as RpcError).message;
      }
    },
    watch(metadata: RpcMetadata): readonly string[] {
      const ends: string[] = [];
      shedding.watch(contextOf(metadata), ({ message }) => ends.push(message));
      return ends;
    },
  };
}

test("only calls and watches of etcd's Go client are refused, and only those that another member can serve", () => {
  const sick = member();
  const watches = [sick.watch(goClient), sick.watch({ "user-agent": "grpc-go/1.83.2" })];
  expect(sick.call(KV.Put)).toBe("served");
  sick.become("slow");
  expect(watches).toEqual([[refusal], []]);
  expect([sick.call(KV.Put), sick.call(Watch.Watch)]).toEqual([refusal, refusal]);
  expect([sick.call(Maintenance.Status), sick.call(Lease.LeaseKeepAlive)]).toEqual(["served", "served"]);
  expect(sick.call(KV.Put, "key", { "user-agent": "grpc-java-netty/1.70.0" })).toBe("served");
});

test("a client whose calls do not come back is kept away until the member recovers", () => {
  const sick = member();
  sick.become("leaderless");
  for (let i = 0; i < 10; i++) expect(sick.call(KV.Put, `${i}`)).toBe(refusal);
  expect(sick.holds.map((isWanted) => isWanted())).toEqual([true]);
  sick.become("healthy");
  expect(sick.holds.map((isWanted) => isWanted())).toEqual([false]);
  expect(sick.call(KV.Put)).toBe("served");
});

test("a client whose call comes back is served from then on", () => {
  const sick = member();
  sick.become("leaderless");
  expect([1, 2, 3, 4].map(() => sick.call(KV.Range))).toEqual([refusal, refusal, refusal, "served"]);
  expect(sick.call(KV.Put, "other")).toBe("served");
  expect(sick.holds).toEqual([]);
});

test("the only member refuses nothing", () => {
  const sick = member(1);
  sick.become("leaderless");
  expect(sick.call(KV.Range)).toBe("served");
});
