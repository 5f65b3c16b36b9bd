// Keeps the values of Secrets out of the logs that `why` quotes to an agent. A program may print what it was given, in a
// shape that no pattern for credentials matches. So the Secrets that the pod uses are read, and their values are masked.
import { objectAt, textAt } from "@keelson/api";
import { concatBytes, decodeBase64Loose, text, utf8 } from "@keelson/base";
import { type ApiResponse, readResponse } from "@keelson/control";
import { referencesOf } from "@keelson/findings";
import { writtenFormsOf } from "@keelson/history";
import type { HttpClientRequest, HttpClientResponse } from "@keelson/ports";
import type { ClusterApi } from "../command.ts";
import { maskedInAnswerCharsMin, substringCharsMin } from "./limits.ts";

const mask = "***";

/** The values that one call of `why` has come across. They stay in memory only for that call. */
export class SecretMask {
  readonly #forms = new Set<string>();

  /** Returns an API whose logs are masked. It withholds the log of a pod whose Secrets cannot be read. */
  guard(api: ClusterApi): ClusterApi {
    return {
      request: async (request) => {
        const [, pod] = /^(\/api\/v1\/namespaces\/[^/]+\/pods\/[^/]+)\/log(?:\?|$)/.exec(request.target) ?? [];
        if (pod === undefined) return api.request(request);
        const unreadable = await this.#learnValues(api, { ...request, target: pod });
        if (unreadable !== undefined) return withheld(unreadable);
        const response = await api.request(request);
        if (response.status !== 200) return response;
        return { ...response, body: this.#maskedLog(response, request.target) };
      },
    };
  }

  /** Masks the longer values in a whole answer, because a probe's output or a termination message may hold them too. */
  maskAnswer(answer: string): string {
    return this.#masked(answer, maskedInAnswerCharsMin);
  }

  /** Returns the name of what could not be read, or undefined if the values of all the pod's Secrets are known. */
  async #learnValues(api: ClusterApi, podRequest: HttpClientRequest): Promise<string | undefined> {
    const get = async (target: string) =>
      readResponse(await api.request({ ...podRequest, target, headers: { accept: "application/json" } }));
    const pod = await get(podRequest.target);
    if (!isObject(pod)) return "the pod";
    const secrets = referencesOf(pod.body).filter(({ ref }) => ref.resource === "secrets");
    const folder = podRequest.target.replace(/\/pods\/[^/]+$/, "/secrets");
    for (const name of new Set(secrets.map(({ ref }) => ref.name))) {
      const secret = await get(`${folder}/${encodeURIComponent(name)}`);
      if (secret.code === 404) continue;
      if (!isObject(secret)) return `secret/${name}`;
      for (const encoded of Object.values(objectAt(secret.body, "data")))
        this.#learn(decodeBase64Loose(textAt(encoded)) ?? new Uint8Array());
    }
    return undefined;
  }

  /** A log has a time before each line, so a value of several lines appears in it only line by line. */
  #learn(value: Uint8Array): void {
    const lines = text(value)
      .split("\n")
      .map((line) => line.trim())
      .filter((line) => line.length >= substringCharsMin);
    for (const form of [...writtenFormsOf(value), ...lines]) this.#forms.add(form);
  }

  async *#maskedLog({ body }: HttpClientResponse, target: string): AsyncIterable<Uint8Array> {
    const bytesMax = Number(new URLSearchParams(target.split("?")[1]).get("limitBytes"));
    const pieces: Uint8Array[] = [];
    let length = 0;
    for await (const piece of body) {
      pieces.push(piece);
      length += piece.length;
      if (length >= bytesMax) break;
    }
    const log = text(concatBytes(pieces));
    // A line that the limit has cut may end in the first half of a value, which would not be recognized.
    const lines = (length >= bytesMax ? log.slice(0, log.lastIndexOf("\n") + 1) : log).split("\n");
    // The kubelet's time stays whole, even if a value is `12`.
    const timeLengths = lines.map((line) => /^\d{4}-[\d-]+T[\d:.]+(?:Z|[+-][\d:]+) /.exec(line)?.[0].length ?? 0);
    yield utf8(
      lines.map((line, i) => line.slice(0, timeLengths[i]) + this.#masked(line.slice(timeLengths[i]), 1)).join("\n"),
    );
  }

  /** Replaces each stretch that is part of a value, so that of two values that overlap no rest is left. */
  #masked(source: string, charsMin: number): string {
    const isSecret = new Uint8Array(source.length);
    for (const form of this.#forms) {
      if (form.length < charsMin) continue;
      for (let at = source.indexOf(form); at >= 0; at = source.indexOf(form, at + 1)) {
        const isInWord = /[a-z\d]/i.test(source.charAt(at - 1) + source.charAt(at + form.length));
        if (form.length >= substringCharsMin || !isInWord) isSecret.fill(1, at, at + form.length);
      }
    }
    const shown = (character: string, at: number): string => {
      if (isSecret[at] === 0) return character;
      return isSecret[at - 1] === 1 ? "" : mask;
    };
    return isSecret.includes(1) ? source.split("").map(shown).join("") : source;
  }
}

/** A proxy's page with the status 200 must not pass for a pod without Secrets, or for a Secret without values. */
function isObject({ code, body }: ApiResponse): boolean {
  return code === 200 && textAt(body, "metadata", "name") !== "";
}

/** `why` reports this message as the reason why the log is not known. */
function withheld(unreadable: string): HttpClientResponse {
  const message = `they may hold values of Secrets, and ${unreadable} cannot be read to mask them (see keelson mcp --logs)`;
  const status = utf8(JSON.stringify({ kind: "Status", message }));
  return {
    status: 409,
    headers: { "content-type": "application/json" },
    body: ReadableStream.from([status]),
    cancel: () => undefined,
  };
}
