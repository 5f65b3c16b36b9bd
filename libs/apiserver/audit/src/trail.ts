// Collects audit information while a request is handled, and builds the event for each stage.
import { childAt, type FailureStatus, formatMicroTime, isJsonObject, type JsonObject, stringAt } from "@keelson/api";
import type { RequestInfo, UserInfo } from "@keelson/rest";
import type { AuditEvent, AuditLevel, AuditObjectRef, AuditStage, AuditStatus, AuditUser } from "./event.ts";
import type { Recording } from "./policy.ts";

export type AuditedRequest = {
  readonly auditId: string;
  readonly uri: string;
  readonly info: RequestInfo;
  /** Undefined if the request is unauthenticated. */
  readonly user: UserInfo | undefined;
  readonly sourceIps: readonly string[];
  readonly userAgent: string;
  /** Wall clock. */
  readonly receivedMs: number;
};

const agentLengthMax = 1024;

export class AuditTrail {
  readonly level: AuditLevel;
  readonly #request: AuditedRequest;
  readonly #recording: Recording;
  #impersonated: UserInfo | undefined;
  #constraint: string | undefined;
  #sent: unknown;
  #sentMeta: JsonObject | undefined;
  #status: AuditStatus | undefined;
  #answered: unknown;
  #refusal: string | undefined;

  constructor(request: AuditedRequest, recording: Recording) {
    this.#request = request;
    this.#recording = recording;
    this.level = recording.level;
  }

  /** Records the impersonated user, and the verb of constrained impersonation that allowed it. */
  impersonates(user: UserInfo, constraint?: string): void {
    this.#constraint = constraint;
    this.#impersonated = user;
  }

  /** Records the request object, whose metadata completes the objectRef. */
  sends(object: unknown): void {
    if (isJsonObject(object)) this.#sentMeta = childAt(object, "metadata");
    if (this.level === "Request" || this.level === "RequestResponse") this.#sent = this.#shown(object);
  }

  /** Records the response code; the body may follow. */
  answers(code: number): void {
    this.#status = { ...this.#status, metadata: {}, code };
  }

  /** Records the failure Status that ends the request. */
  fails({ status, message, reason, details, code }: FailureStatus): void {
    if (this.#refusal !== undefined) {
      this.#status = { metadata: {}, message: this.#refusal, code };
      return;
    }
    this.#status = { metadata: {}, status, message, reason, ...(details === undefined ? {} : { details }), code };
  }

  /** Records an authentication failure. */
  refuses(message: string): void {
    this.#refusal = message;
  }

  get isRefused(): boolean {
    return this.#refusal !== undefined;
  }

  /** Records the response object. */
  returns(object: unknown): void {
    if (this.level === "RequestResponse" && this.#request.info.isResource) this.#answered = this.#shown(object);
  }

  /** Records that the connection closed before a response was sent. */
  ends(): void {
    this.#status ??= { metadata: {}, status: "Success", message: "Connection closed early", code: 200 };
  }

  /** Undefined when the policy leaves this stage out. */
  event(stage: AuditStage, nowMs: number, annotations: ReadonlyMap<string, string>): AuditEvent | undefined {
    if (this.#recording.omitStages.has(stage)) return undefined;
    const { info, receivedMs, user, sourceIps, userAgent } = this.#request;
    return {
      kind: "Event",
      apiVersion: "audit.k8s.io/v1",
      level: this.level,
      auditID: this.#request.auditId,
      stage,
      requestURI: this.#request.uri,
      verb: info.verb,
      user: user === undefined ? {} : userOf(user),
      ...(this.#impersonated === undefined ? {} : { impersonatedUser: userOf(this.#impersonated) }),
      ...(this.#constraint === undefined
        ? {}
        : { authenticationMetadata: { impersonationConstraint: this.#constraint } }),
      ...(sourceIps.length === 0 ? {} : { sourceIPs: sourceIps }),
      ...(userAgent === "" ? {} : { userAgent: shortened(userAgent) }),
      ...(info.isResource ? { objectRef: this.#reference() } : {}),
      ...(this.#status === undefined ? {} : { responseStatus: this.#status }),
      ...(this.#sent === undefined ? {} : { requestObject: this.#sent }),
      ...(this.#answered === undefined ? {} : { responseObject: this.#answered }),
      requestReceivedTimestamp: formatMicroTime(receivedMs),
      stageTimestamp: formatMicroTime(stage === "RequestReceived" ? receivedMs : nowMs),
      ...(annotations.size === 0 ? {} : { annotations: Object.fromEntries(annotations) }),
    };
  }

  #reference(): AuditObjectRef {
    const { info } = this.#request;
    const sent = this.#sentMeta;
    return filled({
      resource: info.resource,
      namespace: info.namespace === "" ? stringAt(sent, "namespace") : info.namespace,
      name: info.name === "" ? stringAt(sent, "name") : info.name,
      uid: stringAt(sent, "uid"),
      apiGroup: info.group,
      apiVersion: info.version,
      resourceVersion: stringAt(sent, "resourceVersion"),
      subresource: info.subresource,
    });
  }

  #shown(object: unknown): unknown {
    if (!this.#recording.omitManagedFields || !isJsonObject(object)) return object;
    const bare = withoutManagedFields(object);
    const list = bare["items"];
    return Array.isArray(list)
      ? { ...bare, items: list.map((item: unknown) => (isJsonObject(item) ? withoutManagedFields(item) : item)) }
      : bare;
  }
}

function withoutManagedFields(object: JsonObject): JsonObject {
  const metadata = childAt(object, "metadata");
  if (metadata?.["managedFields"] === undefined) return object;
  const { managedFields: _, ...rest } = metadata;
  return { ...object, metadata: rest };
}

function userOf({ name, uid, groups, extra }: UserInfo): AuditUser {
  return {
    ...(name === "" ? {} : { username: name }),
    ...(uid === "" ? {} : { uid }),
    ...(groups.length === 0 ? {} : { groups }),
    ...(Object.keys(extra).length === 0 ? {} : { extra }),
  };
}

/** Drops empty strings. */
function filled(fields: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== ""));
}

function shortened(agent: string): string {
  return agent.length <= agentLengthMax ? agent : `${agent.slice(0, agentLengthMax)}...TRUNCATED`;
}
