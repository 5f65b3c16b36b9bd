// The auditor: starts an audit trail for every request that the policy selects, and sends its events to the log file
// and the webhook.
import { AppError, text } from "@keelson/base";
import { type AuditEvent, type AuditStage, AuditTrail, legacyLine, readAuditPolicy, recordingOf } from "@keelson/audit";
import { internalError, parseJson } from "@keelson/api";
import type { HttpHeaders, HttpRequest } from "@keelson/ports";
import { callHookWithRetries, describeHook, KubeconfigHook } from "../egress/kubeconfig-hook.ts";
import { auditWebhookAttempts, auditWebhookTimeoutMs } from "../limits.ts";
import type { Answer } from "../request/answer.ts";
import { observeHead } from "../request/head-observer.ts";
import { attributesOf, type Filtered, type RequestContext } from "../request/request-context.ts";
import type { ApiserverWorld, HostFiles } from "../world.ts";
import { type AuditSink, Delivery } from "./delivery.ts";
import type { AuditConfig, AuditLogConfig } from "./flags.ts";
import { LogFile } from "./log-file.ts";

export interface Auditor {
  /**
   * Starts auditing a request, authenticated or not. Returns the context with its trail, and a Status if the request
   * must fail because its event could not be written.
   */
  begin(context: RequestContext, about: RequestKind): Promise<Filtered>;
  /** Called after the response is complete. The response is undefined if the handler threw. */
  end(context: RequestContext, answer: Answer | undefined, isBroken: boolean): Promise<void>;
  /** Flushes buffered events. */
  close(): Promise<void>;
}

export type RequestKind = { readonly isAuthenticated: boolean; readonly isLongRunning: boolean };

/** Undefined if auditing is off. Throws AppError `file.invalid` for an invalid policy. */
export function createAuditor(world: ApiserverWorld, config: AuditConfig): Auditor | undefined {
  const { files, telemetry, scope } = world;
  if (files === undefined || (config.log === undefined && config.webhook === undefined)) return undefined;
  if (config.policyFile === undefined) {
    telemetry.logger.log("warn", "no audit policy file provided, no events will be recorded");
    return undefined;
  }
  const policy = readAuditPolicy(files.readFile(config.policyFile));
  if (!policy.ok)
    throw new AppError("file.invalid", `loading audit policy file ${config.policyFile}: ${policy.problems.join("; ")}`);
  const deliveries: Delivery[] = [];
  const closing: (() => Promise<void>)[] = [];
  if (config.log !== undefined) {
    const { sink, close } = logSink(world, files, config.log);
    deliveries.push(new Delivery("log", sink, config.log.delivery, world));
    closing.push(close);
  }
  if (config.webhook !== undefined)
    deliveries.push(new Delivery("webhook", webhookSink(world, files, config.webhook), config.webhook.delivery, world));
  for (const delivery of deliveries) scope.run("audit", (own) => delivery.run(own));

  const total = telemetry.metrics.counter("apiserver_audit_event_total", "Number of audit events generated.");
  const levels = telemetry.metrics.counter("apiserver_audit_level_total", "Number of requests by audit level.");
  const emit = async (context: RequestContext, trail: AuditTrail, stage: AuditStage): Promise<boolean> => {
    const event = trail.event(stage, world.clock.wallMs(), context.annotations);
    if (event === undefined) return true;
    total.add(1);
    return (await Promise.all(deliveries.map((delivery) => delivery.deliver(event)))).every(Boolean);
  };
  return {
    begin: async (context, { isAuthenticated, isLongRunning }) => {
      const { info, request, user } = context;
      const recording = recordingOf(policy.value, attributesOf(info, user), isAuthenticated);
      levels.add(1, { level: recording.level });
      if (recording.level === "None") return { context };
      const trail = new AuditTrail(
        {
          auditId: context.auditId,
          uri: `${request.path}${request.query === "" ? "" : `?${request.query}`}`,
          info,
          user: isAuthenticated ? user : undefined,
          sourceIps: sourceIps(request.headers, request.remoteAddress),
          userAgent: request.headers["user-agent"] ?? "",
          receivedMs: context.startedMs,
        },
        recording,
      );
      const onHead = (code: number): void => {
        trail.answers(code);
        void emit(context, trail, "ResponseStarted");
      };
      const response = isLongRunning ? observeHead(context.response, onHead) : context.response;
      const audited = { ...context, response, trail };
      // An unauthenticated request produces a single event, for its rejection.
      if (!isAuthenticated) {
        trail.refuses(describeAuthenticationFailure(request));
        return { context: audited };
      }
      if (await emit(context, trail, "RequestReceived")) return { context: audited };
      telemetry.metrics
        .counter(
          "apiserver_audit_requests_rejected_total",
          "Number of requests rejected because their audit event could not be written.",
        )
        .add(1);
      return { context: audited, refusal: internalError("failed to store audit event") };
    },
    end: async (context, answer, isBroken) => {
      const { trail } = context;
      if (trail === undefined) return;
      if (answer?.kind === "object") {
        trail.answers(answer.code);
        trail.returns(answer.object);
      } else if (answer?.kind === "bytes") {
        trail.answers(answer.code);
        if (trail.level === "RequestResponse") trail.returns(jsonOf(answer.bytes));
      } else if (answer?.kind === "pieces") trail.answers(answer.code);
      else if (answer?.kind === "failure") trail.returns(answer.status);
      trail.ends();
      context.latencies?.annotate(context.annotations);
      const last = trail.isRefused ? "ResponseStarted" : "ResponseComplete";
      await emit(context, trail, isBroken ? "Panic" : last);
    },
    close: async () => {
      for (const delivery of deliveries) await delivery.flush();
      for (const close of closing) await close();
    },
  };
}

function logSink(
  { clock, compress, telemetry }: ApiserverWorld,
  { disk, print }: HostFiles,
  config: AuditLogConfig,
): { readonly sink: AuditSink; readonly close: () => Promise<void> } {
  const lineOf = config.isLegacy ? legacyLine : (event: AuditEvent): string => JSON.stringify(event);
  if (config.path === "-") {
    return {
      sink: async (events) => print(events.map((event) => `${lineOf(event)}\n`).join("")),
      close: async () => undefined,
    };
  }
  const file = new LogFile(
    { ...config, compress: config.compress ? compress : undefined },
    { disk, clock, logger: telemetry.logger },
  );
  return { sink: (events) => file.append(events.map(lineOf)), close: () => file.close() };
}

function webhookSink(
  { clock, httpClient, scope }: ApiserverWorld,
  { readFile }: HostFiles,
  { configFile, initialBackoffMs }: NonNullable<AuditConfig["webhook"]>,
): AuditSink {
  const hook = new KubeconfigHook(configFile, { clock, httpClient, readFile });
  const retries = { attempts: auditWebhookAttempts, firstMs: initialBackoffMs, sleep: (ms: number) => scope.sleep(ms) };
  return async (events) => {
    const list = { kind: "EventList", apiVersion: "audit.k8s.io/v1", metadata: {}, items: events };
    const outcome = await callHookWithRetries(hook, list, { timeoutMs: auditWebhookTimeoutMs, retries });
    if (outcome instanceof AppError || outcome.status >= 300)
      throw new AppError("hook.refused", `the audit webhook did not accept the events: ${describeHook(outcome)}`);
  };
}

/** Describes the credentials that an unauthenticated request presented, in upstream's wording. */
function describeAuthenticationFailure({ headers, clientCertificate }: HttpRequest): string {
  const [scheme = ""] = (headers["authorization"] ?? "").trim().split(/\s+/);
  const tried = [
    ...(scheme === "" ? [] : [scheme.toLowerCase() === "bearer" ? "bearer" : "basic"]),
    ...(clientCertificate === undefined ? [] : ["x509"]),
  ];
  return tried.length === 0
    ? "Authentication failed, no credentials provided"
    : `Authentication failed, attempted: ${tried.join(", ")}`;
}

/** The source IPs of a request, client first: those from proxy headers, then the peer address. */
function sourceIps(headers: HttpHeaders, remote: string): string[] {
  const forwarded = (headers["x-forwarded-for"] ?? "").split(",").map((address) => address.trim());
  const found = forwarded.filter((address) => /^[\da-f.:]+$/i.test(address));
  const real = headers["x-real-ip"]?.trim() ?? "";
  if (/^[\da-f.:]+$/i.test(real) && !found.includes(real)) found.push(real);
  const connected = remote.replace(/^::ffff:(?=\d+\.)/i, "");
  if (connected !== "" && found.at(-1) !== connected) found.push(connected);
  return found;
}

function jsonOf(bytes: Uint8Array): unknown {
  const parsed = parseJson(text(bytes));
  return parsed.ok ? parsed.value : undefined;
}
