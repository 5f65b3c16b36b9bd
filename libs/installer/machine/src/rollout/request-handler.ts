// The agent's side of the protocol. Until a request's signature is verified, it only gets a challenge, and its body is not read.
import { randomBytes } from "node:crypto";
import { AppError, messageOf, text, utf8 } from "@keelson/base";
import type { ChangeRequest } from "@keelson/lifecycle";
import { certificatesIn } from "@keelson/pki";
import type { HttpHandler, HttpRequest } from "@keelson/ports";
import { decodeContents, digestsOf, encodeContents, type FileDigest, findFlagFiles } from "../flag-files/find-files.ts";
import { loadSettings } from "../settings/machine-settings.ts";
import type { AgentContext } from "../task.ts";
import { requireNoJob, startJob } from "./job.ts";
import { crossSignedCasMax, filesMessageBytesMax, messageBytesMax } from "./limits.ts";
import { receiveFiles } from "./request-files.ts";
import { inspect, prepare } from "./change-requests.ts";
import { acceptedCas, followCrossSigned, pinnedCasFile } from "./pinned-cas.ts";
import { endHold, killProcess, listProcesses } from "./process-requests.ts";
import { digestHeader, digestOf, isSignedClaim, paths, signatureHeader } from "./signed-requests.ts";
import { unpackPackage } from "./unpack-package.ts";

export type RequestContext = Pick<AgentContext, "files" | "supervisor" | "describe"> & {
  readonly name: string;
  /** The files that flags name, as they were when the agent started. */
  readonly loadedFiles?: readonly FileDigest[];
};

export function requestHandler(context: RequestContext): HttpHandler {
  const { files, name } = context;
  let challenge = newChallenge();
  let isUnpacking = false;

  /** Returns the digest that the body must have. */
  const authenticate = ({ path, headers }: HttpRequest): string => {
    const [digest = "", signature = ""] = [headers[digestHeader], headers[signatureHeader]];
    if (!isSignedClaim({ machine: name, challenge, path, digest }, signature, acceptedCas(files)))
      throw new AppError("rollout.unauthorized", `the request is not signed by a CA in ${pinnedCasFile(files)}`);
    challenge = newChallenge();
    return digest;
  };

  const receivePackage = async (request: HttpRequest, digest: string): Promise<object> => {
    requireNoJob(files);
    if (isUnpacking) throw new AppError("machine.not-now", "another package is being unpacked");
    isUnpacking = true;
    try {
      await unpackPackage(files, digest, request.pieces());
      return {};
    } finally {
      isUnpacking = false;
    }
  };

  const answer = async (request: HttpRequest): Promise<object> => {
    if (request.path === paths.challenge) {
      followCrossSigned(files, certificatesIn(text(await request.body(messageBytesMax))).slice(0, crossSignedCasMax));
      return { name, challenge };
    }
    const digest = authenticate(request);
    if (request.path === paths.package) return receivePackage(request, digest);
    const body = await request.body(request.path === paths.putFiles ? filesMessageBytesMax : messageBytesMax);
    if (digestOf(body) !== digest)
      throw new AppError("rollout.unauthorized", "the body is not the one that was signed");
    return route(context, request.path, JSON.parse(text(body)) as Message);
  };

  return async (request, response) => {
    const [status, body] = await answer(request).then(
      (result) => [200, result] as const,
      (error: unknown) => {
        const isUnauthorized = error instanceof AppError && error.code === "rollout.unauthorized";
        return [isUnauthorized ? 401 : 400, { error: messageOf(error) }] as const;
      },
    );
    response.head(status, { "content-type": "application/json" });
    response.end(utf8(JSON.stringify(body)));
  };
}

/** Each request has those fields that its path needs. */
type Message = {
  readonly order: ChangeRequest;
  readonly attempt?: string;
  readonly pid?: number;
  readonly holdMs?: number;
  readonly name?: string;
  readonly flags?: readonly string[];
  /** In base64, by path. */
  readonly contents?: Readonly<Record<string, string>>;
};

async function route(context: RequestContext, path: string, message: Message): Promise<object> {
  const { order: request, attempt = "", flags = [], contents = {} } = message;
  switch (path) {
    case paths.getFiles: {
      // Only a control plane's flags count, and only the files that they name: the caller cannot choose a path.
      const { role, cluster } = loadSettings(context.files.settings);
      const all = role === "control-plane" ? findFlagFiles(cluster.extraArgs) : [];
      const asked = all.filter(({ flag }) => flags.includes(flag));
      return { files: digestsOf(asked), contents: encodeContents(asked) };
    }
    case paths.putFiles:
      receiveFiles(context.files, decodeContents(contents));
      return {};
    case paths.inspect:
      return inspect(context, request);
    case paths.prepare:
      return prepare(context.files, request);
    case paths.start:
      await startJob(context.files, request, attempt);
      return {};
    case paths.processes:
      return listProcesses(context);
    case paths.kill:
      await killProcess(context, message);
      return {};
    case paths.endHold:
      await endHold(context, message.name);
      return {};
    default:
      throw new AppError("control.unknown", `no such request: ${path}`);
  }
}

function newChallenge(): string {
  return randomBytes(16).toString("hex");
}
