// `keelson chaos drill`: kills the leaders of a running cluster. The work is done in drill/.
import { resolve } from "node:path";
import { AppError } from "@keelson/base";
import { electedKinds, holdMsMax } from "@keelson/machine";
import { type FlagSpec, flagsHelp, parseFlags } from "@keelson/process";
import type { Command } from "../command.ts";
import { UrlCaller } from "../drill/url-caller.ts";
import { dataDirFlag } from "./running.ts";

const flags = {
  component: { kind: "string", default: undefined, oneOf: electedKinds, help: "kill only this component's leader" },
  "report-dir": { kind: "string", default: undefined, help: "directory for the report as an HTML page, drill.html" },
  url: {
    kind: "string",
    default: undefined,
    help: "a URL of your application, which must keep answering GET with 2xx",
  },
  "url-failures": { kind: "int", default: 0, min: 0, max: 100_000, help: "how many calls of --url may fail" },
  timeout: { kind: "duration", default: 60_000, help: "how long after a kill the control plane must be healthy again" },
  yes: { kind: "bool", default: false, help: "start without asking" },
  ...dataDirFlag,
  json: { kind: "bool", default: false, help: "print JSON" },
} as const satisfies FlagSpec;

export const chaosDrillCommand: Command = {
  name: "chaos drill",
  summary: "kill the leaders of a running cluster, and check that it recovers",
  help: `keelson chaos drill: kill the leaders of the store, the scheduler and the controller manager in turn, and check that each is
replaced and that no write is lost. It needs a healthy control plane, asks first, and stops at the first failure.
On machines, run it as root on a control plane.
The exit code is 0 if the drill passed, 1 if it failed, 2 if it was refused or inconclusive, and 130 if it was interrupted.

${flagsHelp(flags)}`,
  flags,
  run: async (argv, context) => {
    const parsed = parseFlags(flags, { argv });
    if (!parsed.ok) throw new AppError("cli.usage", parsed.problems.join("; "));
    const { values, given, positional } = parsed;
    if (positional.length > 0) throw new AppError("cli.usage", "no arguments expected");
    if (values.timeout <= 0 || values.timeout > holdMsMax)
      throw new AppError("cli.usage", `--timeout must be positive, and ${holdMsMax / 60_000}m at most`);
    if (given.has("url-failures") && values.url === undefined)
      throw new AppError("cli.usage", "--url-failures needs --url");
    const request = {
      dataDir: resolve(values["data-dir"]),
      recoveryMs: Math.ceil(values.timeout),
      caller: values.url === undefined ? undefined : new UrlCaller(values.url, values["url-failures"]),
      isConfirmed: values.yes,
      isJson: values.json,
      components: electedKinds.filter((kind) => values.component === undefined || kind === values.component),
      reportDir: values["report-dir"] === undefined ? undefined : resolve(values["report-dir"]),
    };
    const { runDrill } = await import("../drill/run-drill.ts");
    return runDrill(request, context);
  },
};
