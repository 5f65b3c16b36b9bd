// What a receiver must be told next, and in which words. The log records what it has accepted, so another sender goes on where
// one has died. A message whose acceptance was not recorded is sent again, with the same IDs.
import { alertLifeMs, lateAlertMs, resolvedResendForMs } from "./limits.ts";
import {
  type ClusterProblem,
  type Delivery,
  isOpen,
  type LoggedProblem,
  problemKey,
  type ProblemLog,
} from "./problem.ts";

/** A receiver, without its address. */
export type Receiver = {
  readonly kind: "alertmanager" | "webhook";
  /** It changes with the address, so that a new receiver is told of the problems that last. */
  readonly id: string;
  /** When it was set. Problems that had ended by then are not sent. */
  readonly sinceMs: number;
};

/** One problem, and what to say of it. */
export type Notice = { readonly problem: ClusterProblem; readonly status: Delivery["status"] };

/** The name of every alert. The label `check` tells them apart. */
export const alertName = "KeelsonProblem";

/** What the receiver has not accepted yet. With `repeats`, also the problems that last, and recent ends. */
export function pendingNotices(
  { problems }: ProblemLog,
  receiver: Receiver,
  { nowMs, repeats }: { readonly nowMs: number; readonly repeats: boolean },
): readonly Notice[] {
  // Without a quorum the others may be over, and their ends sent by the majority. A repetition would bring them back for good.
  const isCutOff = problems.some((problem) => problem.check === "Quorum" && isOpen(problem));
  const latest = new Map(problems.map((problem) => [problemKey(problem), problem]));
  return problems.flatMap((problem): readonly Notice[] => {
    const isRepeated = repeats && (!isCutOff || problem.check === "Quorum");
    const told = problem.delivery?.receiver === receiver.id ? problem.delivery : undefined;
    if (problem.endMs === undefined) return told === undefined || isRepeated ? [{ problem, status: "firing" }] : [];
    if (told?.status === "resolved") {
      const isRecent = nowMs - told.atMs < resolvedResendForMs && latest.get(problemKey(problem)) === problem;
      return repeats && !isCutOff && isRecent ? [{ problem, status: "resolved" }] : [];
    }
    if (told === undefined && problem.endMs < receiver.sinceMs) return [];
    if (receiver.kind === "webhook") return [{ problem, status: "resolved" }];
    if (told === undefined) return [{ problem, status: "firing" }];
    const wasLate = told.atMs >= problem.endMs;
    return wasLate && Math.abs(nowMs - told.atMs) < lateAlertMs ? [] : [{ problem, status: "resolved" }];
  });
}

/** Records that the receiver has accepted the notices. Returns the given log if it knew that. */
export function withDelivered(
  log: ProblemLog,
  notices: readonly Notice[],
  { receiver, atMs }: Omit<Delivery, "status">,
): ProblemLog {
  const statuses = new Map(notices.map(({ problem, status }) => [problem.id, status]));
  const problems = log.problems.map((problem): LoggedProblem => {
    const status = statuses.get(problem.id);
    const isKnown = problem.delivery?.receiver === receiver && problem.delivery.status === status;
    return status === undefined || isKnown ? problem : { ...problem, delivery: { receiver, status, atMs } };
  });
  return problems.some((problem, i) => problem !== log.problems[i]) ? { ...log, problems } : log;
}

/**
 * The body for Alertmanager's `POST /api/v2/alerts`. Occurrences of one problem have the same labels, so only the latest is
 * sent, and the end of an earlier one is left out while `log` has a later one that lasts.
 */
export function alertmanagerBody(
  notices: readonly Notice[],
  { cluster, log, nowMs }: { readonly cluster: string; readonly log: ProblemLog; readonly nowMs: number },
): readonly object[] {
  const lasting = new Set(log.problems.filter(isOpen).map(problemKey));
  const current = notices.filter(({ problem }) => isOpen(problem) || !lasting.has(problemKey(problem)));
  const latest = new Map(current.map((notice) => [problemKey(notice.problem), notice]));
  return [...latest.values()].map(({ problem, status }) => {
    const { check, object, severity, message, remedy, startMs, endMs = nowMs } = problem;
    const lifeMs = isOpen(problem) ? alertLifeMs : 2 * lateAlertMs;
    const isLate = status === "firing" && !isOpen(problem);
    return {
      labels: { alertname: alertName, cluster, check, severity, ...(object !== "" && { object }) },
      annotations: { summary: message, description: isLate ? `It was over at ${timeOf(endMs)}.` : remedy },
      startsAt: timeOf(startMs),
      endsAt: timeOf(status === "firing" ? nowMs + lifeMs : endMs),
    };
  });
}

/** The body for a plain webhook. Chat services show `text`, and programs read `problems`. */
export function webhookBody(notices: readonly Notice[], cluster: string): object {
  const lines = notices.map(({ problem: { severity, message, remedy }, status }) =>
    status === "resolved" ? `[${cluster}] resolved: ${message}` : `[${cluster}] ${severity}: ${message}\n${remedy}`,
  );
  return {
    cluster,
    text: literalText(lines.join("\n")),
    problems: notices.map(({ problem: { id, check, object, severity, message, remedy, startMs, endMs }, status }) => ({
      id,
      status,
      check,
      object,
      severity,
      message,
      remedy,
      startsAt: timeOf(startMs),
      ...(endMs !== undefined && { endsAt: timeOf(endMs) }),
    })),
  };
}

/** A code block that the text cannot end, with Slack's escapes, so that it has no links, mentions or markup. */
function literalText(text: string): string {
  const escaped = text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;").replaceAll("`", "'");
  return `\`\`\`\n${escaped}\n\`\`\``;
}

function timeOf(ms: number): string {
  return new Date(ms).toISOString();
}
