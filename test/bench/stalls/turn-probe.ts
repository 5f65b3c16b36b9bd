// Loaded into a member with --import. It appends to a file the CPU time, in ms, of each long turn of the event loop. Unlike
// a wait, that does not grow when the machine is busy with other work.
import { appendFileSync } from "node:fs";
import { join } from "node:path";

const directory = process.env["KEELSON_BENCH_TURNS"];
/** A figure may include this much time of other turns. */
const intervalMs = 10;
const reportedMsMin = 15;

function cpuMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1_000;
}

if (directory !== undefined) {
  let before = cpuMs();
  setInterval(() => {
    const now = cpuMs();
    if (now - before >= reportedMsMin) appendFileSync(join(directory, String(process.pid)), `${now - before}\n`);
    before = now;
  }, intervalMs).unref();
}
