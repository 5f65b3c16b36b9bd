// A steady writer as a program, for a separate machine: writes until it is told to stop, then reports the results.
import { SteadyWriter } from "../fixtures/machines/steady-writer.ts";

const writer = new SteadyWriter(process.argv[2] ?? "/etc/kubernetes/admin.conf", process.argv.slice(3));
process.once("SIGTERM", () => {
  void writer.stop().then((written) => {
    process.stdout.write(`${JSON.stringify(written)}\n`);
    process.exit(0);
  });
});
