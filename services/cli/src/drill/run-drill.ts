// Connects a drill to a real cluster and to the terminal: its plan, its question and its report.
import { createNodeHttpClient } from "@keelson/adapters/http";
import { createNodeClock, productVersion } from "@keelson/adapters/node";
import { ApiTransport } from "@keelson/control";
import type { CommandContext } from "../command.ts";
import { confirm } from "../history/confirm.ts";
import { loadKubeconfig } from "../history/kubeconfig.ts";
import { printable } from "../history/output.ts";
import { openControlPlane, processLabel } from "./control-plane.ts";
import { Drill, type DrillReport } from "./drill.ts";
import { apiTimeoutMs, housekeepingMsMin } from "./limits.ts";
import { ClusterTraffic } from "./traffic.ts";
import type { UrlCaller } from "./url-caller.ts";
import { expectedMessage } from "./wait.ts";

export type DrillRequest = {
  readonly dataDir: string;
  readonly recoveryMs: number;
  readonly caller: UrlCaller | undefined;
  readonly isConfirmed: boolean;
  readonly isJson: boolean;
};

const endings = {
  passed: { code: 0, line: "PASS  every leader was replaced, and no write was lost or applied twice" },
  failed: { code: 1, line: "FAIL" },
  refused: { code: 2, line: "REFUSED  nothing was killed" },
  inconclusive: { code: 2, line: "INCONCLUSIVE" },
  interrupted: { code: 130, line: "INTERRUPTED" },
} as const satisfies Record<DrillReport["verdict"], unknown>;

/** Resolves with the exit code. */
export async function runDrill(request: DrillRequest, context: CommandContext): Promise<number> {
  const report = await drillCluster(request, context).catch((error: unknown): DrillReport => ({
    verdict: "refused",
    problems: [expectedMessage(error)],
    steps: [],
  }));
  if (request.isJson) context.out(`${JSON.stringify({ ...report, url: request.caller?.counts })}\n`);
  else for (const line of reportLines(report, request.caller)) context.out(`${printable(line)}\n`);
  return endings[report.verdict].code;
}

/** Throws AppError only before the drill has begun. */
async function drillCluster(request: DrillRequest, context: CommandContext): Promise<DrillReport> {
  const { dataDir, recoveryMs, caller, isConfirmed, isJson } = request;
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
    recoveryMs,
    housekeepingMs: Math.max(recoveryMs, housekeepingMsMin),
    interrupt: interruption.signal,
    say,
    confirm: async (leaders) => {
      say(`The control plane at ${api.server} is healthy. The drill kills its leaders in turn, which are now:`);
      say(`  ${leaders.map(processLabel).join(", ")}`);
      say(
        `Meanwhile it writes in the namespace ${traffic.namespace}${caller === undefined ? "" : ` and calls ${caller.shownUrl}`}.`,
      );
      if (!isConfirmed && !(await confirm(context, "Start the drill?"))) return false;
      // From here on there is something to clean up. A launcher may pass a signal on, so a second one must not end that.
      for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => interruption.abort());
      return true;
    },
  });
  return drill.run().finally(() => api.close());
}

function reportLines({ verdict, problems, ledger }: DrillReport, caller: UrlCaller | undefined): readonly string[] {
  const lines = [endings[verdict].line, ...problems.map((problem) => `  ${problem}`)];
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
