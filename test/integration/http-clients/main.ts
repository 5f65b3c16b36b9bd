// Records the verdicts of Go's client in go-verdicts.json. Needs Go: node test/integration/http-clients/main.ts
import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { environmentOf } from "./call.ts";
import { allCases } from "./cases.ts";
import { Servers } from "./servers.ts";

const run = promisify(execFile);

using build = new Servers();
const program = join(build.directory({}), "go-client");
await run("go", ["build", "-o", program, join(import.meta.dirname, "go/main.go")]);

const verdicts: Record<string, string> = {};
for (const [name, start] of allCases) {
  using servers = new Servers();
  const call = await start(servers);
  const running = run(program, [], { env: environmentOf(call) });
  running.child.stdin?.end(JSON.stringify(call));
  verdicts[name] = (await running).stdout;
}
const version = (await run("go", ["env", "GOVERSION"])).stdout.trim();
writeFileSync(join(import.meta.dirname, "go-verdicts.json"), `${JSON.stringify({ version, verdicts }, null, 2)}\n`);
