// Maps the claims of a verified JWT to a user: checks audiences, times and validation rules, then applies the claim
// mappings. Pure.
import type { UserInfo } from "@keelson/rest";
import { jsonOfCelValue } from "@keelson/cel";
import type { Authentication } from "../authentication.ts";
import type { Issuer, Mapping, Rule } from "./config.ts";

type Claims = Readonly<Record<string, unknown>>;

const leewaySeconds = 10;

export function userOfClaims(issuer: Issuer, claims: Claims, nowMs: number): Authentication {
  const refuse = (reason: string): Authentication => ({ ok: false, reason: `oidc: ${reason}` });
  const now = nowMs / 1000;
  const { exp, nbf, aud } = claims;
  if (typeof exp !== "number" || now > exp + leewaySeconds) return refuse("verify token: token is expired");
  if (typeof nbf === "number" && now + leewaySeconds < nbf)
    return refuse("verify token: current time is before the nbf time");
  const audiences = textsOf(aud);
  if (!issuer.audiences.some((audience) => audiences.includes(audience)))
    return refuse(
      `verify token: expected audience in ${JSON.stringify(issuer.audiences)} got ${JSON.stringify(audiences)}`,
    );
  for (const [claim, value] of issuer.requiredClaims) {
    if (claims[claim] === undefined) return refuse(`required claim ${claim} not present in ID token`);
    if (claims[claim] !== value) return refuse(`required claim ${claim} value does not match`);
  }
  const broken = brokenRule(issuer.claimRules, { claims });
  if (broken !== undefined) return refuse(broken);
  const name = mapped(issuer.username, claims);
  if (!name.ok) return refuse(name.problem);
  const [username = ""] = name.values;
  if (username === "") return refuse("the username is empty");
  // An unverified email address could belong to anyone.
  const { username: mapping } = issuer;
  if (
    mapping.kind === "claim" &&
    mapping.claim === "email" &&
    claims["email_verified"] !== undefined &&
    claims["email_verified"] !== true
  )
    return refuse("email not verified");
  const groups = issuer.groups === undefined ? none : mapped(issuer.groups, claims, true);
  const uid = issuer.uid === undefined ? none : mapped(issuer.uid, claims);
  if (!groups.ok) return refuse(groups.problem);
  if (!uid.ok) return refuse(uid.problem);
  const extra: Record<string, readonly string[]> = {};
  for (const { key, program } of issuer.extra) {
    const found = program.run({ claims });
    if (!found.ok) return refuse(`error evaluating extra claim expression: ${found.problem}`);
    const values = textsOf(jsonOfCelValue(found.value));
    if (values.length > 0) extra[key] = values;
  }
  const user: UserInfo = { name: username, uid: uid.values[0] ?? "", groups: groups.values, extra };
  const refused = brokenRule(issuer.userRules, { user: { username, uid: user.uid, groups: user.groups, extra } });
  if (refused !== undefined) return refuse(refused);
  return { ok: true, user, audiences: issuer.audiences.filter((audience) => audiences.includes(audience)) };
}

type Mapped =
  | { readonly ok: true; readonly values: readonly string[] }
  | { readonly ok: false; readonly problem: string };
const none: Mapped = { ok: true, values: [] };

function mapped(mapping: Mapping, claims: Claims, mayBeMissing = false): Mapped {
  if (mapping.kind === "expression") {
    const found = mapping.program.run({ claims });
    if (!found.ok) return { ok: false, problem: `error evaluating claim expression: ${found.problem}` };
    return { ok: true, values: textsOf(jsonOfCelValue(found.value)) };
  }
  const value = claims[mapping.claim];
  if (value === undefined && mayBeMissing) return none;
  if (value === undefined) return { ok: false, problem: `parse username claims "${mapping.claim}": claim not present` };
  return { ok: true, values: textsOf(value).map((text) => `${mapping.prefix}${text}`) };
}

/** The message of the first failed rule; undefined if all pass. */
function brokenRule(rules: readonly Rule[], values: Readonly<Record<string, unknown>>): string | undefined {
  for (const { program, message } of rules) {
    const result = program.run(values);
    if (!result.ok) return `error evaluating a validation rule: ${result.problem}`;
    if (result.value !== true) return message === "" ? "a validation rule is not met" : message;
  }
  return undefined;
}

function textsOf(value: unknown): readonly string[] {
  if (typeof value === "string") return value === "" ? [] : [value];
  const texts = Array.isArray(value) ? value.filter((item) => typeof item === "string") : [];
  return texts.filter((text) => text !== "");
}
