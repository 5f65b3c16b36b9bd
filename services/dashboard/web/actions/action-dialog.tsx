// The dialog of every action: what a dry run says will change, the same command line, its consequences, and a field for the reason.
import { type ReactNode, useState } from "react";
import type { Preview } from "../../src/actions/action.ts";
import type { ActionRequest, Outcome } from "../../src/actions/actions.ts";
import { reasonLengthMax } from "../../src/limits.ts";
import { Patch } from "../components/change.tsx";
import { Checkbox } from "../components/controls.tsx";
import { Dialog } from "../components/dialog.tsx";
import { ObjectLink } from "../components/labels.tsx";
import { Notice, Placeholder } from "../components/states.tsx";
import { connection } from "../connection/connection.ts";
import { useOperation } from "../connection/use-operation.ts";
import { capitalized } from "../format.ts";
import { Consequences } from "./consequences.tsx";

type Props = {
  readonly request: ActionRequest;
  readonly onDone: (outcome: Outcome) => void;
  readonly onClose: () => void;
};

export function ActionDialog({ request: initial, onDone, onClose }: Props): ReactNode {
  const [replicas, setReplicas] = useState(initial.name === "scale" ? String(initial.replicas) : "");
  const [[reason, setReason], [typedName, setTypedName]] = [useState(""), useState("")];
  const [[isForced, setForced], [isRunning, setRunning]] = [useState(false), useState(false)];
  const [problem, setProblem] = useState<string>();
  const [accepted, setAccepted] = useState<readonly string[]>([]);
  const request = initial.name === "scale" ? { ...initial, replicas: Number(replicas) } : initial;
  const { result: preview, failure, isStale } = useOperation("preview", request);
  // These take much with them, so the user types their name.
  const guardedName =
    request.name === "delete" && /^(?:namespaces|customresourcedefinitions\.)/.test(request.target.resource)
      ? request.target.name
      : "";
  const losses = preview?.destroys?.map(({ id }) => id) ?? [];
  const isAccepted = losses.every((id) => accepted.includes(id));
  const isReady =
    preview !== undefined &&
    !isStale &&
    preview.steps.length > 0 &&
    (isForced || preview.conflicts.length === 0) &&
    isAccepted &&
    typedName === guardedName;
  const verb = request.name === "edit" ? "Apply" : capitalized(request.name);
  const subject = request.name === "undo" ? `revision ${request.revision}` : request.target.name;
  const submit = (): void => {
    setRunning(true);
    connection.call("perform", { request, reason, isForced, accepted }).then(onDone, (error: Error) => {
      setProblem(error.message);
      setRunning(false);
    });
  };
  return (
    <Dialog title={request.name === "edit" ? `Apply changes to ${subject}` : `${verb} ${subject}`} onClose={onClose}>
      <form
        className="stack"
        onSubmit={(event) => {
          event.preventDefault();
          if (isReady && !isRunning) submit();
        }}
      >
        {request.name === "scale" && (
          <label className="field">
            <span>Replicas</span>
            <input
              type="number"
              min={0}
              required
              value={replicas}
              onChange={({ target }) => setReplicas(target.value)}
            />
          </label>
        )}
        {preview ? <Plan preview={preview} /> : failure === undefined && <Placeholder />}
        {preview !== undefined && !isStale && preview.steps.length > 0 && !isRunning && (
          <Consequences request={request} />
        )}
        {losses.length > 0 && (
          <Checkbox label="Delete this data" value={isAccepted} onChange={(isOn) => setAccepted(isOn ? losses : [])} />
        )}
        {preview && preview.conflicts.length > 0 && (
          <Checkbox label="Do it anyway" value={isForced} onChange={setForced} />
        )}
        {(problem ?? failure) !== undefined && (
          <Notice tone="failed">{capitalized(problem ?? failure?.message ?? "")}</Notice>
        )}
        <label className="field stacked">
          <span>Reason, recorded in the history</span>
          <input maxLength={reasonLengthMax} value={reason} onChange={({ target }) => setReason(target.value)} />
        </label>
        {guardedName !== "" && (
          <label className="field stacked">
            <span>Type {guardedName} to confirm</span>
            <input value={typedName} onChange={({ target }) => setTypedName(target.value)} />
          </label>
        )}
        <div className="tools">
          <button type="button" onClick={onClose}>
            Cancel
          </button>
          <button
            type="submit"
            className={/delete|drain/.test(request.name) || losses.length > 0 ? "danger" : "primary"}
            disabled={!isReady || isRunning}
          >
            {isRunning ? "Working…" : verb}
          </button>
        </div>
      </form>
    </Dialog>
  );
}

function Plan({ preview }: { readonly preview: Preview }): ReactNode {
  const { steps, notes, conflicts, command, destroys = [] } = preview;
  return (
    <>
      {steps.length === 0 && <p className="muted">There is nothing to change.</p>}
      <ul className="plan">
        {steps.map(({ verb, target, patch, why }, index) => (
          <li key={index}>
            <span className={`verb verb-${verb}`}>{verb}</span> <ObjectLink target={target} hasNamespace />
            {why !== undefined && <p className="muted">{capitalized(why)}</p>}
            {verb === "update" && <Patch lines={patch} />}
          </li>
        ))}
      </ul>
      {notes.map((note) => (
        <Notice key={note} tone="pending">
          {note}
        </Notice>
      ))}
      {destroys.length > 0 && (
        <Notice tone="failed">
          <strong>This destroys data</strong>
          {destroys.map(({ id, text }) => (
            <p key={id}>{text}</p>
          ))}
        </Notice>
      )}
      {conflicts.map((conflict) => (
        <Notice key={conflict} tone="failed">
          {conflict}
        </Notice>
      ))}
      <code className="command">{command}</code>
    </>
  );
}
