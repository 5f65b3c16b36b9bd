// A shell in one of a pod's containers.
import { FitAddon } from "@xterm/addon-fit";
import { Terminal as Xterm } from "@xterm/xterm";
import { type ReactNode, useEffect, useRef, useState } from "react";
import type { Target } from "../../src/cluster/kinds.ts";
import { Select } from "../components/controls.tsx";
import { Notice } from "../components/states.tsx";
import { connection } from "../connection/connection.ts";
import { capitalized } from "../format.ts";
import { styleNonce } from "../shell/theme.ts";

// xterm.js has no option for a nonce, and creates some of its style elements on the global document.
const createElement = document.createElement.bind(document);
document.createElement = (name: string, options?: ElementCreationOptions): HTMLElement =>
  Object.assign(createElement(name, options), name === "style" && { nonce: styleNonce() });

export function Terminal({
  target,
  containers,
  defaultContainer,
}: {
  readonly target: Target;
  readonly containers: readonly string[];
  readonly defaultContainer: string;
}): ReactNode {
  const [container, setContainer] = useState(defaultContainer);
  const [attempt, setAttempt] = useState(0);
  const [[problem, setProblem], [hasEnded, setEnded]] = [useState(""), useState(false)];
  const parent = useRef<HTMLDivElement>(null);
  const { resource, namespace, name } = target;
  useEffect(() => {
    const element = parent.current as HTMLElement;
    const { fontFamily, backgroundColor: background, color: foreground } = getComputedStyle(element);
    const [terminal, fit] = [
      new Xterm({ fontFamily, fontSize: 13, theme: { background, foreground } }),
      new FitAddon(),
    ];
    terminal.loadAddon(fit);
    terminal.open(element);
    terminal.focus();
    setProblem("");
    setEnded(false);
    const resize = (): void => {
      fit.fit();
      shell.send({ columns: terminal.cols, rows: terminal.rows });
    };
    const shell = connection.start(
      "terminal",
      { target: { resource, namespace, name }, container },
      {
        onResult: (output) =>
          output === "" ? resize() : terminal.write(Uint8Array.from(atob(output), (letter) => letter.charCodeAt(0))),
        onFailure: ({ message }) => setProblem(message),
        onEnd: () => setEnded(true),
      },
    );
    terminal.onData((keys) => shell.send({ keys }));
    const observer = new ResizeObserver(resize);
    observer.observe(element);
    return () => {
      observer.disconnect();
      shell.cancel();
      terminal.dispose();
    };
  }, [resource, namespace, name, container, attempt]);
  return (
    <>
      <div className="tools">
        <code className="command grow">
          kubectl exec -it -n {namespace} {name} -c {container} -- sh
        </code>
        {containers.length > 1 && (
          <Select
            label="Container"
            value={container}
            onChange={setContainer}
            options={containers.map((one) => [one, one])}
          />
        )}
        {hasEnded && (
          <button type="button" className="primary" onClick={() => setAttempt(attempt + 1)}>
            The shell has ended. Start another
          </button>
        )}
      </div>
      {problem !== "" && <Notice tone="failed">{capitalized(problem)}</Notice>}
      <div ref={parent} className="shell" />
      <p className="muted">When you leave this page, the shell and its commands get a hangup signal.</p>
    </>
  );
}
