// Connects a drill to a real cluster and to the terminal: its plan, its question and its report.
import { writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { createNodeHttpClient } from "@keelson/adapters/http";
import { makeIgnoredDirectory } from "@keelson/adapters/ignored-directory";
import { createNodeClock, productVersion } from "@keelson/adapters/node";
import { AppError, messageOf, messageOfAppError } from "@keelson/base";
import { ApiTransport } from "@keelson/control";
import type { ElectedKind } from "@keelson/machine";
import type { CommandContext } from "../command.ts";
import { requireConfirmation } from "../history/confirm.ts";
import { loadKubeconfig } from "../history/kubeconfig.ts";
import { printable } from "../history/output.ts";
import { openControlPlane, processLabel } from "./control-plane.ts";
import { Drill, type DrillCourse, type DrillReport } from "./drill.ts";
import { drillPage } from "./drill-page.ts";
import { apiTimeoutMs, housekeepingMsMin } from "./limits.ts";
import { ClusterTraffic } from "./traffic.ts";
import type { UrlCaller } from "./url-caller.ts";

export type DrillRequest = {
  readonly dataDir: string;
  readonly recoveryMs: number;
  readonly caller: UrlCaller | undefined;
  readonly isConfirmed: boolean;
  readonly isJson: boolean;
  readonly components: readonly ElectedKind[];
  /** Where drill.html is written, if anywhere. */
  readonly reportDir: string | undefined;
};

const passLine = (who: string): string => `PASS  ${who} was replaced, and no write was lost or applied twice`;

const endings = {
  passed: { code: 0, line: passLine("every leader") },
  failed: { code: 1, line: "FAIL" },
  refused: { code: 2, line: "REFUSED  nothing was killed" },
  inconclusive: { code: 2, line: "INCONCLUSIVE" },
  interrupted: { code: 130, line: "INTERRUPTED" },
} as const satisfies Record<DrillReport["verdict"], unknown>;

type Outcome = { readonly report: DrillReport } & Pick<DrillCourse, "kills" | "calls">;

/** Resolves with the exit code. */
export async function runDrill(request: DrillRequest, context: CommandContext): Promise<number> {
  const { reportDir, caller } = request;
  const date = new Date().toISOString();
  const file = reportDir === undefined ? undefined : join(reportDir, "drill.html");
  // This fails before anything is killed, and leaves no report of an earlier drill to be taken for this one's.
  if (file !== undefined) writePage(file, "");
  const { report, kills, calls } = await drillCluster(request, context).catch((error: unknown): Outcome => ({
    report: { verdict: "refused", problems: [messageOfAppError(error)], steps: [] },
    kills: [],
    calls: [],
  }));
  const lines = reportLines(report, caller);
  if (request.isJson) context.out(`${JSON.stringify({ ...report, url: caller?.counts })}\n`);
  else for (const line of lines) context.out(`${printable(line)}\n`);
  if (file !== undefined) {
    const span = {
      startedMs: calls[0]?.callMs ?? kills[0]?.atMs ?? 0,
      endMs: calls.at(-1)?.returnMs ?? performance.now(),
    };
    writePage(file, drillPage(report, { date, ...span, kills, calls }, lines));
    context.err(`the report is in ${printable(file)}\n`);
  }
  return endings[report.verdict].code;
}

function writePage(file: string, html: string): void {
  try {
    makeIgnoredDirectory(dirname(file), { mode: 0o777 });
    writeFileSync(file, html);
  } catch (error) {
    throw new AppError("cli.usage", `--report-dir: cannot write ${file}: ${messageOf(error)}`, { cause: error });
  }
}

/** Throws AppError only before the drill has begun. */
async function drillCluster(request: DrillRequest, context: CommandContext): Promise<Outcome> {
  const { dataDir, recoveryMs, caller, isConfirmed, isJson, components } = request;
  const say = (line: string): void => (isJson ? context.err : context.out)(`${printable(line)}\n`);
  const controlPlane = await openControlPlane(dataDir);
  // $KUBECONFIG plays no part: it could name another cluster than the one whose processes are killed.
  const config = loadKubeconfig({ kubeconfig: controlPlane.kubeconfig, dataDir: undefined, context: undefined }, {});
  const headers = { "user-agent": `keelson/${productVersion}`, "keelson-command": "keelson chaos drill" };
  const api = new ApiTransport(config, {
    http: createNodeHttpClient(),
    clock: createNodeClock(),
    headers,
    timeoutMs: apiTimeoutMs,
  });
  const traffic = new ClusterTraffic(api, caller);
  const interruption = new AbortController();
  const drill = new Drill({
    controlPlane,
    traffic,
    components,
    recoveryMs,
    housekeepingMs: Math.max(recoveryMs, housekeepingMsMin),
    interrupt: interruption.signal,
    say,
    confirm: async (leaders) => {
      const victims = leaders.length === 1 ? "one leader, which is" : "its leaders in turn, which are";
      say(`The control plane at ${api.server} is healthy. The drill kills ${victims} now:`);
      say(`  ${leaders.map(processLabel).join(", ")}`);
      say(
        `Meanwhile it writes in the namespace ${traffic.namespace}${caller === undefined ? "" : ` and calls ${caller.shownUrl}`}.`,
      );
      if (!isConfirmed)
        await requireConfirmation(context, { question: `Start the drill on ${api.server}?`, flag: "--yes" });
      // From here on there is something to clean up. A launcher may pass a signal on, so a second one must not end that.
      for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => interruption.abort());
    },
  });
  const report = await drill.run().finally(() => api.close());
  return { report, kills: drill.kills, calls: traffic.calls };
}

function reportLines(
  { verdict, problems, steps, ledger }: DrillReport,
  caller: UrlCaller | undefined,
): readonly string[] {
  const [only, ...others] = steps;
  const isPassOfOne = verdict === "passed" && others.length === 0;
  const ending = isPassOfOne ? passLine(`the leader of the ${only?.component}`) : endings[verdict].line;
  const lines = [ending, ...problems.map((problem) => `  ${problem}`)];
  if (ledger !== undefined) {
    const { accepted, refused, unknown, slowestMs } = ledger;
    lines.push(
      `  competing writes: ${accepted} accepted, ${refused} rejected, ${unknown} without a definite answer; slowest ${Math.round(slowestMs)} ms`,
    );
  }
  if (caller !== undefined && caller.counts.calls > 0) {
    const { calls, failures, slowestMs } = caller.counts;
    lines.push(`  ${caller.shownUrl}: ${calls} calls, ${failures} failed; slowest ${slowestMs} ms`);
  }
  return lines;
}
