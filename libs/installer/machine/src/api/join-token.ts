// Join tokens (kubeadm's bootstrap tokens). Each is a Secret in kube-system with an optional expiry.
import { randomInt } from "node:crypto";
import { resources, type Secret } from "@keelson/api";
import { AppError } from "@keelson/base";

/** The group of a joining machine; `join-objects.ts` grants its permissions. */
export const joinGroup = "system:bootstrappers:kubeadm:default-node-token";

export type JoinToken = { readonly id: string; readonly secret: string };

const letters = "abcdefghijklmnopqrstuvwxyz0123456789";

export function newJoinToken(): JoinToken {
  const random = (length: number): string =>
    Array.from({ length }, () => letters[randomInt(letters.length)] as string).join("");
  return { id: random(6), secret: random(16) };
}

/** Throws AppError `machine.bad-token`. */
export function parseJoinToken(text: string): JoinToken {
  const [, id, secret] = /^([a-z0-9]{6})\.([a-z0-9]{16})$/.exec(text.trim()) ?? [];
  if (id !== undefined && secret !== undefined) return { id, secret };
  throw new AppError(
    "machine.bad-token",
    `a token must have the form abcdef.0123456789abcdef, not ${JSON.stringify(text)}`,
  );
}

export function textOfToken({ id, secret }: JoinToken): string {
  return `${id}.${secret}`;
}

export type TokenTerms = {
  /** Undefined: it never expires. */
  readonly expiresMs: number | undefined;
  readonly description: string;
  readonly groups?: readonly string[];
  readonly usages?: readonly string[];
};

export const tokenType = resources.secrets;

export function tokenSecret(token: JoinToken, terms: TokenTerms): Secret {
  const { expiresMs, description, groups = [joinGroup], usages = ["signing", "authentication"] } = terms;
  const stringData = {
    "token-id": token.id,
    "token-secret": token.secret,
    description,
    ...(expiresMs === undefined ? {} : { expiration: new Date(expiresMs).toISOString().replace(/\.\d+Z$/, "Z") }),
    ...Object.fromEntries(usages.map((usage) => [`usage-bootstrap-${usage}`, "true"])),
    "auth-extra-groups": groups.join(","),
  };
  return {
    apiVersion: "v1",
    kind: "Secret",
    metadata: { name: `bootstrap-token-${token.id}`, namespace: "kube-system" },
    type: "bootstrap.kubernetes.io/token",
    stringData,
  };
}
