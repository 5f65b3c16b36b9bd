// Turns the flags for NATS into the options of a connection. The files are checked at once, so that a mistake stops the
// start, and are read again for each connection, so that they can be replaced while the process runs.
import { createSecureContext } from "node:tls";
import { AppError, messageOf } from "@keelson/base";
import type { Telemetry } from "@keelson/ports";
import type { NatsAccess } from "@keelson/process";
import type { NatsCredentials, NatsOptions } from "./connection-options.ts";
import { natsUserKeyOf } from "./nkey.ts";
import { parseServerUrl } from "./server-url.ts";

export type AccessWorld = { readonly telemetry: Pick<Telemetry, "logger">; readFile(path: string): string };

/** `service` is the name that the servers see. Throws AppError `bus.bad-settings` or `file.unreadable`. */
export function natsOptionsOf(world: AccessWorld, access: NatsAccess, service: string): NatsOptions {
  const { servers, seedFile, credentialsFile } = access;
  const inUrl = servers.map(parseServerUrl).find(({ login }) => login !== undefined);
  if ([inUrl, seedFile, credentialsFile].filter((way) => way !== undefined).length > 1)
    throw badSettings("log in to NATS with only one of these: the URL, a seed file or a credentials file");
  const reload = () => ({ credentials: readCredentials(world, access), tls: readTls(world, access) });
  return { servers, service, logger: world.telemetry.logger, ...reload(), reload };
}

function readCredentials(world: AccessWorld, { seedFile, credentialsFile }: NatsAccess): NatsCredentials {
  if (seedFile !== undefined) return { kind: "nkey", seed: checkedSeed(world.readFile(seedFile), seedFile) };
  if (credentialsFile === undefined) return { kind: "none" };
  const content = world.readFile(credentialsFile);
  const jwt = /BEGIN NATS USER JWT-+\s+(\w\S+)/.exec(content)?.[1];
  const seed = /BEGIN USER NKEY SEED-+\s+(\w+)/.exec(content)?.[1];
  if (jwt === undefined || seed === undefined)
    throw badSettings(`${credentialsFile} is not a NATS credentials file, which has a user's JWT and seed`);
  return { kind: "jwt", jwt, seed: checkedSeed(seed, credentialsFile) };
}

function checkedSeed(content: string, path: string): string {
  try {
    return natsUserKeyOf(content).seed;
  } catch (error) {
    throw badSettings(`${path}: ${messageOf(error)}`);
  }
}

function readTls(world: AccessWorld, { caFile, certFile, keyFile }: NatsAccess): NatsOptions["tls"] {
  const trust = caFile === undefined ? undefined : { ca: world.readFile(caFile) };
  if (trust?.ca.includes("CERTIFICATE-----") === false) throw badSettings(`${caFile} has no certificate in PEM format`);
  if (certFile === undefined && keyFile === undefined) return trust;
  if (certFile === undefined || keyFile === undefined)
    throw badSettings("a client certificate for NATS needs both a certificate file and a key file");
  const certificate = world.readFile(certFile);
  const key = world.readFile(keyFile);
  try {
    createSecureContext({ cert: certificate, key });
  } catch (error) {
    throw badSettings(`${certFile} and ${keyFile} are not a certificate and its key: ${messageOf(error)}`);
  }
  return { ...trust, certificate, key };
}

function badSettings(problem: string): AppError {
  return new AppError("bus.bad-settings", problem);
}
