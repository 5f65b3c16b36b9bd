// The dialog of every action. Its preview follows the cluster, and what the user accepts holds for one preview only.
import { type ReactNode, useEffect, useRef, useState } from "react";
import type { ActionRequest, Preview } from "../../src/actions/actions.ts";
import type { Outcome } from "../../src/actions/outcome.ts";
import { reasonLengthMax } from "../../src/limits.ts";
import { Checkbox } from "../components/controls.tsx";
import { Dialog } from "../components/dialog.tsx";
import { Notice, Placeholder } from "../components/states.tsx";
import { useDebounced, useOperation } from "../connection/use-operation.ts";
import { capitalized } from "../format.ts";
import { Consequences } from "./consequences.tsx";
import { OutcomeText } from "./outcome-text.tsx";
import { Plan } from "./plan.tsx";
import { type Running, useRun } from "./use-run.ts";

type Props = {
  readonly request: ActionRequest;
  /** Gets every outcome that the dialog does not show itself. */
  readonly onOutcome: (outcome: Outcome) => void;
  readonly onClose: () => void;
};

/** A preview that has changed cannot be confirmed for this long, so that a click meant for the one before misses it. */
const readingMs = 1_000;
const waitingShownMax = 4;

export function ActionDialog({ request: initial, onOutcome, onClose }: Props): ReactNode {
  const [replicas, setReplicas] = useState(initial.name === "scale" ? String(initial.replicas ?? "") : "");
  const [reason, setReason] = useState("");
  const [setback, setSetback] = useState<Outcome>();
  const isClosed = useRef(false);
  const { running, start, stop } = useRun((outcome) => {
    const staysOpen = !isClosed.current && (outcome.state === "changed" || outcome.state === "failed");
    if (staysOpen) setSetback(outcome);
    else onOutcome(outcome);
  });
  const request = initial.name === "scale" ? { ...initial, replicas: Number(replicas) } : initial;
  const isIncomplete = initial.name === "scale" && replicas.trim() === "";
  const { result, failure, isStale } = useOperation("preview", running || isIncomplete ? undefined : request);
  const preview = isIncomplete ? undefined : result;
  const current = isStale || failure !== undefined ? undefined : preview;
  const { hasChanged, isRead } = useChanges(JSON.stringify(request), current);
  const { controls, isGiven } = useConsent(request, preview);
  const isReady = current !== undefined && current.steps.length > 0 && isGiven && isRead;
  const verb = request.name === "edit" ? "Apply" : capitalized(request.name);
  const subject = request.name === "undo" ? `revision ${request.revision}` : request.target.name;
  const isDangerous = /delete|drain/.test(request.name) || (preview?.destroys.length ?? 0) > 0;
  const close = (): void => {
    isClosed.current = true;
    if (running) stop();
    onClose();
  };
  const title = request.name === "edit" ? `Apply changes to ${subject}` : `${verb} ${subject}`;
  if (running)
    return (
      <Dialog title={title} onClose={close}>
        <Execution running={running} onStop={stop} />
      </Dialog>
    );
  return (
    <Dialog title={title} onClose={close}>
      <form
        className="stack"
        onSubmit={(event) => {
          event.preventDefault();
          if (!isReady) return;
          setSetback(undefined);
          start(current, { request, reason, acceptsLosses: isGiven });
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
        {preview ? <Plan preview={preview} /> : failure === undefined && !isIncomplete && <Placeholder />}
        {current !== undefined && current.steps.length > 0 && <Consequences request={request} previewId={current.id} />}
        <div className="dialog-foot">
          {setback && (
            <Notice tone="failed">
              <OutcomeText outcome={setback} />
            </Notice>
          )}
          {failure && <Notice tone="failed">{capitalized(failure.message)}</Notice>}
          {hasChanged && !setback && !failure && (
            <Notice tone="pending">The cluster has changed, and this preview with it. Read it again.</Notice>
          )}
          {controls}
          <div className="tools">
            <input
              className="grow"
              aria-label="Reason, recorded in the history"
              placeholder="Reason, recorded in the history"
              maxLength={reasonLengthMax}
              value={reason}
              onChange={({ target }) => setReason(target.value)}
            />
            <button type="button" onClick={close}>
              Cancel
            </button>
            <button type="submit" className={isDangerous ? "danger" : "primary"} disabled={!isReady}>
              {verb}
            </button>
          </div>
        </div>
      </form>
    </Dialog>
  );
}

function Execution({ running, onStop }: { readonly running: Running; readonly onStop: () => void }): ReactNode {
  const { preview, progress, isStopping } = running;
  const { completed, waiting } = progress;
  return (
    <div className="stack">
      <Plan preview={preview} completed={completed} />
      <div className="dialog-foot">
        {waiting.length > 0 && (
          <Notice tone="none">
            {waiting.slice(0, waitingShownMax).map((text) => (
              <p key={text}>{text}</p>
            ))}
            {waiting.length > waitingShownMax && <p>and {waiting.length - waitingShownMax} more</p>}
          </Notice>
        )}
        <div className="tools">
          <span className="muted grow" role="status">
            {completed.length} of {preview.steps.length} done. Cancel keeps these, and sends no more.
          </span>
          <button type="button" disabled={isStopping} onClick={onStop}>
            {isStopping ? "Stopping…" : "Cancel"}
          </button>
        </div>
      </div>
    </div>
  );
}

/** Whether the preview of this request differs from its first one, and whether there was time to notice that. */
function useChanges(key: string, preview: Preview | undefined): Record<"hasChanged" | "isRead", boolean> {
  const [first, setFirst] = useState<{ readonly key: string; readonly id: string }>();
  const id = preview?.id;
  useEffect(() => {
    if (id !== undefined) setFirst((last) => (last?.key === key ? last : { key, id }));
  }, [key, id]);
  const hasChanged = id !== undefined && first?.key === key && first.id !== id;
  const readId = useDebounced(id, readingMs);
  return { hasChanged, isRead: !hasChanged || readId === id };
}

/** The controls with which the user accepts losses, and whether all of them are set. */
function useConsent(
  request: ActionRequest,
  preview: Preview | undefined,
): { readonly controls: ReactNode; readonly isGiven: boolean } {
  /** For each checkbox, the id of the preview for which it was ticked. */
  const [ticked, setTicked] = useState<Readonly<Record<string, string | undefined>>>({});
  const [typedName, setTypedName] = useState("");
  const labels = [
    ...(preview?.destroys.length ? ["Delete this data"] : []),
    ...(preview?.conflicts.length ? ["Do it anyway"] : []),
  ];
  // These take much with them, so the user types their name.
  const isGuarded =
    request.name === "delete" && /^(?:namespaces$|customresourcedefinitions\.)/.test(request.target.resource);
  const guardedName = isGuarded ? request.target.name : "";
  const controls = (
    <>
      {labels.map((label) => (
        <Checkbox
          key={label}
          label={label}
          value={ticked[label] === preview?.id}
          onChange={(isOn) => setTicked({ ...ticked, [label]: isOn ? preview?.id : undefined })}
        />
      ))}
      {isGuarded && (
        <label className="field stacked">
          <span>Type {guardedName} to confirm</span>
          <input value={typedName} onChange={({ target }) => setTypedName(target.value)} />
        </label>
      )}
    </>
  );
  return { controls, isGiven: typedName === guardedName && labels.every((label) => ticked[label] === preview?.id) };
}
