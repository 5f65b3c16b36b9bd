// Preloaded into the processes of a cluster. The first SIGUSR2 starts a CPU profile, and the second writes it to a file.
import { writeFileSync } from "node:fs";
import { Session } from "node:inspector";
import { join } from "node:path";

const nameFlag = "--instance-name=";

process.once("SIGUSR2", () => {
  const session = new Session();
  process.once("SIGUSR2", () => writeProfile(session));
  session.connect();
  session.post("Profiler.enable");
  session.post("Profiler.start");
});

function writeProfile(session: Session): void {
  const name = process.argv.find((word) => word.startsWith(nameFlag))?.slice(nameFlag.length) ?? "supervisor";
  const file = join(process.env["KEELSON_BENCH_PROFILES"] ?? ".", `${name}.${process.pid}.cpuprofile`);
  session.post("Profiler.stop", (error, result) => {
    if (error !== null) throw error;
    writeFileSync(file, JSON.stringify(result.profile));
  });
}
