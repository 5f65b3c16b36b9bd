// Compiles the matches of HTTPRoutes and GRPCRoutes to predicates, each with its precedence. Regular expressions are
// RE2, which runs in linear time, and must match the whole value.
import { RE2JS } from "re2js";
import { tryDecodePercent } from "@keelson/base";
import type { CheckedRequest } from "../request-proxy.ts";
import { normalizePath } from "../routes/paths.ts";
import { type MatchSpec, otherFields, type RouteKindName, type ValueMatch } from "./api.ts";

export type Match = {
  readonly test: (request: CheckedRequest) => boolean;
  /** Compared number by number; the higher wins. */
  readonly rank: readonly number[];
  /** For a PathPrefix match: normalized, without a slash at its end. */
  readonly prefix: string | undefined;
};

/** Receives a sentence for each part that cannot be served. */
export type Reject = (problem: string) => void;

type Test = Match["test"];

const pathRanks = new Map([
  ["Exact", 2],
  ["RegularExpression", 1],
  ["PathPrefix", 0],
]);

export function compileMatch(spec: MatchSpec, kind: RouteKindName, reject: Reject): Match {
  for (const field of otherFields(spec, ["headers", "method", "path", "queryParams"]))
    reject(`the match field ${field} is not supported`);
  const headers = firstOfEachName((spec.headers ?? []).map((one) => ({ ...one, name: one.name.toLowerCase() })));
  const headerTests = headers.map(({ name, type, value }): Test => {
    const fits = valueTest(type, value, reject);
    return ({ exchange }) => Object.hasOwn(exchange.headers, name) && fits(exchange.headers[name] ?? "");
  });
  const parameters = firstOfEachName(spec.queryParams ?? []);
  const parameterTests = parameters.map(({ name, type, value }): Test => {
    const fits = valueTest(type, value, reject);
    return ({ query = "" }) => {
      const sent = parameterOf(query, name);
      return sent !== undefined && fits(sent);
    };
  });
  const { test, rank, prefix } = kind === "GRPCRoute" ? grpcMethod(spec, reject) : pathAndMethod(spec, reject);
  const tests = [test, ...headerTests, ...parameterTests];
  return {
    test: (request) => tests.every((one) => one(request)),
    rank: [...rank, headers.length, parameters.length],
    prefix,
  };
}

export function byRank(a: Match, b: Match): number {
  const at = a.rank.findIndex((value, index) => value !== b.rank[index]);
  return (b.rank[at] ?? 0) - (a.rank[at] ?? 0);
}

function pathAndMethod({ path: spec, method }: MatchSpec, reject: Reject): Match {
  const { type = "PathPrefix", value = "/" } = spec ?? {};
  if (method === "TRACE" || method === "CONNECT") reject(`the method ${method} is not supported`);
  const prefix = type === "PathPrefix" ? normalizePath(value).replace(/\/$/, "") : undefined;
  const fits =
    prefix === undefined
      ? valueTest(type, type === "Exact" ? normalizePath(value) : value, reject)
      : (path: string): boolean => path.startsWith(prefix) && (path[prefix.length] ?? "/") === "/";
  return {
    test: ({ path, exchange }) => fits(path) && (method === undefined || method === exchange.method),
    rank: [0, pathRanks.get(type) ?? 0, (prefix ?? value).length, Number(method !== undefined)],
    prefix,
  };
}

/** Matches only gRPC calls, and so can rank above HTTPRoutes of the same hostname without taking their requests. */
function grpcMethod(spec: MatchSpec, reject: Reject): Match {
  const { type, service = "", method = "" } = typeof spec.method === "object" ? spec.method : {};
  const testOf = (value: string): ((sent: string) => boolean) =>
    value === "" ? () => true : valueTest(type, value, reject);
  const [isService, isMethod] = [testOf(service), testOf(method)];
  return {
    test: ({ path, exchange }) => {
      const [, sentService = "", sentMethod = "", more] = path.split("/");
      const isGrpc = /^application\/grpc($|[+;])/.test(exchange.headers["content-type"] ?? "");
      return isGrpc && more === undefined && isService(sentService) && isMethod(sentMethod);
    },
    rank: [1, service.length, method.length, 0],
    prefix: undefined,
  };
}

/** Nothing passes a test that was rejected. */
function valueTest(type: string | undefined, value: string, reject: Reject): (sent: string) => boolean {
  if (type === undefined || type === "Exact") return (sent) => sent === value;
  if (type !== "RegularExpression") {
    reject(`the match type ${type} is not supported`);
    return () => false;
  }
  try {
    const pattern = RE2JS.compile(value);
    return (sent) => pattern.matches(sent);
  } catch {
    reject(`${JSON.stringify(value)} is not an RE2 regular expression`);
    return () => false;
  }
}

function firstOfEachName(matches: readonly ValueMatch[]): readonly ValueMatch[] {
  return matches.filter(({ name }, at) => matches.findIndex((one) => one.name === name) === at);
}

/** The first value of a query parameter, decoded. */
function parameterOf(query: string, name: string): string | undefined {
  for (const pair of query.split("&")) {
    const [key = "", ...value] = pair.split("=");
    if (decoded(key) === name) return decoded(value.join("="));
  }
  return undefined;
}

function decoded(text: string): string {
  return tryDecodePercent(text.replaceAll("+", " ")) ?? text; // a broken escape stands for itself
}
