// `main.ts PORT NAME`: serves the pause image as NAME behind a password until SIGTERM, and prints the login as JSON. For a
// test whose cluster is in another network namespace.
import { once } from "node:events";
import { packImage } from "@keelson/images";
import { push } from "./push.ts";
import { startRegistry } from "./server.ts";

const [port, name = ""] = process.argv.slice(2);
const registry = await startRegistry({ password: true, port: Number(port) });
try {
  await push(registry, name, packImage("pause"));
  process.stdout.write(`${JSON.stringify(registry.login)}\n`);
  await once(process, "SIGTERM");
} finally {
  await registry.stop();
}
