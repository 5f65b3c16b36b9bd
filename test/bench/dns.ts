// Benchmarks one DNS server over loopback: responses per second and CPU time per response. CPU time is reliable on a
// busy machine; the rate is not, since the sender needs its own core.
import { fork } from "node:child_process";
import { createSocket, type Socket } from "node:dgram";
import { join } from "node:path";
import packet, { type RecordType } from "dns-packet";
import type { ServerCost } from "./dns/server.ts";

const services = 1_000;
const sockets = 8;
/** Queries that each socket has under way. */
const windowQueries = 64;
const warmUpQueries = 100_000;

const mixes: Readonly<Record<string, (index: number) => readonly [name: string, type: RecordType]>> = {
  "cluster address": (index) => [`service-${index % services}.default.svc.cluster.local`, "A"],
  "headless, 10 endpoints": () => ["headless.default.svc.cluster.local", "A"],
  "search path misses": (index) => [`www.example-${index % services}.com.default.svc.cluster.local`, "AAAA"],
  "names never seen before": (index) => [`x-${index}.default.svc.cluster.local`, "A"],
};

export async function dns(args: readonly string[]): Promise<void> {
  const queries = Number(args[0] ?? 300_000);
  const server = fork(join(import.meta.dirname, "dns/server.ts"), [String(services)], { stdio: "inherit" });
  try {
    const port = await new Promise<number>((resolve) => void server.once("message", (told) => resolve(Number(told))));
    const cost = (): Promise<ServerCost> =>
      new Promise((resolve) => {
        server.once("message", (told) => resolve(told as ServerCost));
        server.send("cost");
      });
    await flood(port, warmUpQueries, mixes["cluster address"] as (typeof mixes)[string]);
    for (const [name, mix] of Object.entries(mixes)) {
      const [before, startedMs] = [await cost(), performance.now()];
      const answered = await flood(port, queries, mix);
      const [after, elapsedMs] = [await cost(), performance.now() - startedMs];
      const perSecond = Math.round((answered / elapsedMs) * 1_000).toLocaleString("en");
      const cpuMicros = (after.cpuMicros - before.cpuMicros) / answered;
      const perCore = Math.round(1e6 / cpuMicros).toLocaleString("en");
      process.stdout.write(
        `${name.padEnd(24)} ${perSecond.padStart(8)} answers/s  ${cpuMicros.toFixed(1)} µs CPU each = ${perCore}/s per core  ${after.rssMb} MB\n`,
      );
    }
  } finally {
    server.kill();
  }
}

/** Sends `count` queries, a new one for each answer. Where datagrams are lost, windows are filled up again. */
async function flood(port: number, count: number, mix: (typeof mixes)[string]): Promise<number> {
  const queries = Array.from({ length: Math.min(count, 50_000) }, (_, index) => {
    const [name, type] = mix(index);
    return packet.encode({ type: "query", id: index & 0xffff, flags: 0x100, questions: [{ name, type }] });
  });
  const all = await Promise.all(
    Array.from({ length: sockets }, async () => {
      const socket = createSocket({ type: "udp4", recvBufferSize: 1 << 20 });
      await new Promise<void>((resolve) => socket.connect(port, "127.0.0.1", resolve));
      return socket;
    }),
  );
  let [sent, answered, seen] = [0, 0, -1];
  const fill = (socket: Socket, free: number): void => {
    for (; free > 0; free--) socket.send(queries[sent++ % queries.length] as Buffer);
  };
  await new Promise<void>((resolve) => {
    for (const socket of all)
      socket.on("message", () => {
        answered++;
        if (answered < count) return fill(socket, 1);
        clearInterval(watch);
        resolve();
      });
    const watch = setInterval(() => {
      if (answered === seen) for (const socket of all) fill(socket, windowQueries);
      seen = answered;
    }, 1_000);
    for (const socket of all) fill(socket, windowQueries);
  });
  for (const socket of all) socket.close();
  return answered;
}
