// Edits an object as YAML. Nothing is written before the user has seen the result of a dry run.
import { defaultKeymap, history, historyKeymap } from "@codemirror/commands";
import { yaml } from "@codemirror/lang-yaml";
import { HighlightStyle, syntaxHighlighting } from "@codemirror/language";
import { EditorState } from "@codemirror/state";
import { EditorView, highlightActiveLine, keymap, lineNumbers } from "@codemirror/view";
import { tags } from "@lezer/highlight";
import { type ReactNode, useEffect, useEffectEvent, useRef, useState } from "react";
import type { Draft } from "../../src/actions/edit.ts";
import type { Target } from "../../src/cluster/kinds.ts";
import { useAction } from "../actions/action-provider.tsx";
import { Loaded } from "../components/states.tsx";
import { useOperation } from "../connection/use-operation.ts";
import { objectPath, useGoTo } from "../shell/place.tsx";
import { styleNonce } from "../shell/theme.ts";
import { useDraftSlot } from "./drafts.ts";

const highlighting = HighlightStyle.define([
  { tag: tags.propertyName, class: "yaml-key" },
  { tag: tags.comment, class: "muted" },
]);

export function Editor({ target }: { readonly target: Target }): ReactNode {
  const [kept] = useState(useDraftSlot(target).read);
  const loading = useOperation("editableYaml", kept === undefined ? { target } : undefined);
  if (kept !== undefined) return <DraftEditor target={target} draft={kept} />;
  return (
    <Loaded from={loading}>
      {(original) => <DraftEditor target={target} draft={{ original, edited: original }} />}
    </Loaded>
  );
}

function DraftEditor({ target, draft }: { readonly target: Target; readonly draft: Draft }): ReactNode {
  const [start, goTo] = [useAction(), useGoTo()];
  const slot = useDraftSlot(target);
  const [{ original, edited: initial }] = useState(draft);
  const [edited, setEdited] = useState(initial);
  const parent = useRef<HTMLDivElement>(null);
  const leave = (): void => {
    slot.write(undefined);
    goTo(objectPath(target, "yaml"));
  };
  const review = (): void => start({ name: "edit", target, original, edited }, leave);
  const onSave = useEffectEvent(review);
  const onEdit = useEffectEvent((text: string) => {
    slot.write({ original, edited: text });
    setEdited(text);
  });
  useEffect(() => {
    const view = new EditorView({
      parent: parent.current as HTMLElement,
      doc: initial,
      extensions: [
        ...[lineNumbers(), highlightActiveLine(), history(), yaml(), syntaxHighlighting(highlighting)],
        keymap.of([{ key: "Mod-s", run: () => (onSave(), true) }, ...defaultKeymap, ...historyKeymap]),
        EditorState.tabSize.of(2),
        EditorView.cspNonce.of(styleNonce()),
        EditorView.contentAttributes.of({ "aria-label": "YAML editor", tabindex: "0" }),
        EditorView.updateListener.of(({ docChanged, state }) => docChanged && onEdit(state.doc.toString())),
      ],
    });
    view.focus();
    return () => view.destroy();
  }, [initial]);
  return (
    <>
      <div className="tools">
        <span className="muted grow">Changes that others make to other fields meanwhile are kept.</span>
        <button type="button" onClick={leave}>
          {edited === original ? "Cancel" : "Discard changes"}
        </button>
        <button type="button" className="primary" disabled={edited === original} onClick={review}>
          Review changes
        </button>
      </div>
      <div ref={parent} className="card editor" />
    </>
  );
}
