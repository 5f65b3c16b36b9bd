// `agnhost COMMAND`: what a test asks a container to be. Runs inside the image; commands, flags and output are those of
// the Kubernetes project's image of that name, so that a pod written for one works with the other.
import { fatal } from "./go-text.ts";

type Command = { run(args: readonly string[]): unknown };

/** Loaded when asked for: most containers live for a few milliseconds. */
const commands: Readonly<Record<string, () => Promise<Command>>> = {
  connect: () => import("./connect.ts"),
  "entrypoint-tester": () => import("./entrypoint-tester.ts"),
  "grpc-health-checking": () => import("./grpc-health-checking.ts"),
  guestbook: () => import("./guestbook.ts"),
  inclusterclient: () => import("./inclusterclient.ts"),
  liveness: () => import("./liveness.ts"),
  "logs-generator": () => import("./logs-generator.ts"),
  mounttest: () => import("./mounttest.ts"),
  netexec: () => import("./netexec.ts"),
  pause: () => import("./pause.ts"),
  porter: () => import("./porter.ts"),
  "serve-hostname": () => import("./serve-hostname.ts"),
  "test-service-account-issuer-discovery": () => import("./issuer-discovery.ts"),
  "test-webserver": () => import("./test-webserver.ts"),
};

// Process 1 gets only the signals that it handles; without these a pod would live until its grace period is over.
process.on("SIGTERM", () => process.exit(2));
process.on("SIGINT", () => process.exit(1));

const [name = "help", ...args] = process.argv.slice(2);
const load = Object.hasOwn(commands, name) ? commands[name] : undefined;
if (load !== undefined) await (await load()).run(args);
else if (/^(--)?help$/.test(name)) process.stdout.write(`Usage: agnhost ${Object.keys(commands).join("|")} [flags]\n`);
else fatal(`unknown command ${JSON.stringify(name)} for "agnhost"`);
