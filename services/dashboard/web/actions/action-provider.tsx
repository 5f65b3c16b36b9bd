// Lets any page start an action, and reports its outcome with an offer to undo it.
import { createContext, type ReactNode, use, useState } from "react";
import type { ActionRequest } from "../../src/actions/actions.ts";
import type { Outcome } from "../../src/actions/outcome.ts";
import { Icon } from "../components/icon.tsx";
import { useTravel } from "../shell/place.tsx";
import { ActionDialog } from "./action-dialog.tsx";
import { OutcomeText } from "./outcome-text.tsx";

type StartAction = (request: ActionRequest, onDone?: () => void) => void;

const ActionContext = createContext<StartAction>(() => undefined);

export function useAction(): StartAction {
  return use(ActionContext);
}

export function ActionProvider({ children }: { readonly children: ReactNode }): ReactNode {
  const [open, setOpen] = useState<{ readonly request: ActionRequest; readonly onDone: (() => void) | undefined }>();
  const [outcome, setOutcome] = useState<Outcome>();
  const travel = useTravel();
  const [start] = useState((): StartAction => (request, onDone) => {
    setOutcome(undefined);
    setOpen({ request, onDone });
  });
  const finish = (result: Outcome): void => {
    // An action that was stopped by closing its dialog may end when the next one is open.
    setOpen((latest) => (latest === open ? undefined : latest));
    setOutcome(result);
    if (result.state !== "done") return;
    travel(undefined);
    open?.onDone?.();
  };
  return (
    <ActionContext value={start}>
      {children}
      {open && <ActionDialog request={open.request} onOutcome={finish} onClose={() => setOpen(undefined)} />}
      <div role="status">
        {outcome && (
          <div className="toast">
            <Icon name={outcome.state === "done" && outcome.notes.length === 0 ? "ok" : "failed"} />
            <OutcomeText outcome={outcome} />
            {outcome.revision !== undefined && <UndoButton request={{ name: "undo", revision: outcome.revision }} />}
            <button type="button" className="quiet" aria-label="Dismiss" onClick={() => setOutcome(undefined)}>
              <Icon name="close" />
            </button>
          </div>
        )}
      </div>
    </ActionContext>
  );
}

export function UndoButton({
  request,
  isPrimary,
}: {
  readonly request: ActionRequest;
  readonly isPrimary?: boolean;
}): ReactNode {
  const start = useAction();
  return (
    <button type="button" className={isPrimary ? "primary" : ""} onClick={() => start(request)}>
      <Icon name="undo" /> Undo
    </button>
  );
}
