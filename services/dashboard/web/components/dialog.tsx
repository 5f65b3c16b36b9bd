// A modal dialog. The browser traps the focus in it and closes it on Escape.
import type { ReactNode } from "react";
import { Icon } from "./icon.tsx";

type Props = {
  readonly title: string;
  readonly className?: string;
  readonly isTitleHidden?: boolean;
  readonly onClose: () => void;
  readonly children: ReactNode;
};

function open(dialog: HTMLDialogElement | null): void {
  if (dialog === null || dialog.open) return;
  dialog.showModal();
  dialog.querySelector("input")?.focus();
}

export function Dialog({ title, className, isTitleHidden, onClose, children }: Props): ReactNode {
  return (
    <dialog
      ref={open}
      className={className}
      aria-label={title}
      closedby={isTitleHidden ? "any" : undefined}
      onClose={onClose}
    >
      {!isTitleHidden && (
        <div className="dialog-title">
          <h2>{title}</h2>
          <button type="button" className="quiet" aria-label="Close" onClick={onClose}>
            <Icon name="close" />
          </button>
        </div>
      )}
      {children}
    </dialog>
  );
}
