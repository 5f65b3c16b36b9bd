// Parses which streams an exec or attach requests: `stdin=true&stdout=true…` at the API server, `input=1&output=1…` at
// the kubelet.

export type ExecStreams = {
  readonly stdin: boolean;
  readonly stdout: boolean;
  readonly stderr: boolean;
  readonly tty: boolean;
};

type Query = ReadonlyMap<string, readonly string[]>;

export function streamsOfApi(query: Query): ExecStreams {
  return streamsBy(query, { stdin: "stdin", stdout: "stdout", stderr: "stderr" });
}

export function streamsOfKubelet(query: Query): ExecStreams {
  return streamsBy(query, { stdin: "input", stdout: "output", stderr: "error" });
}

/** `input=1&output=1&error=1&tty=1`, without those that are not wanted. */
export function kubeletQuery(streams: ExecStreams): string {
  const wanted = { input: streams.stdin, output: streams.stdout, error: streams.stderr, tty: streams.tty };
  return Object.entries(wanted)
    .flatMap(([name, is]) => (is ? [`${name}=1`] : []))
    .join("&");
}

/** With a TTY there is no separate stderr. */
function streamsBy(query: Query, names: { stdin: string; stdout: string; stderr: string }): ExecStreams {
  const is = (name: string): boolean => !/^(0|false)$/i.test(query.get(name)?.[0] ?? "0");
  const tty = is("tty");
  return { stdin: is(names.stdin), stdout: is(names.stdout), stderr: is(names.stderr) && !tty, tty };
}
