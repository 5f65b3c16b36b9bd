// Edits an object as YAML. Nothing is written before the user has seen the result of a dry run.
import { defaultKeymap, history, historyKeymap } from "@codemirror/commands";
import { yaml } from "@codemirror/lang-yaml";
import { HighlightStyle, syntaxHighlighting } from "@codemirror/language";
import { EditorState } from "@codemirror/state";
import { EditorView, highlightActiveLine, keymap, lineNumbers } from "@codemirror/view";
import { tags } from "@lezer/highlight";
import { type ReactNode, useEffect, useEffectEvent, useRef, useState } from "react";
import type { Target } from "../../src/cluster/kinds.ts";
import { useAction } from "../actions/action-provider.tsx";
import { Loaded } from "../components/states.tsx";
import { useOperation } from "../connection/use-operation.ts";
import { objectPath, useGoTo } from "../shell/place.tsx";
import { styleNonce } from "../shell/theme.ts";

const highlighting = HighlightStyle.define([
  { tag: tags.propertyName, class: "yaml-key" },
  { tag: tags.comment, class: "muted" },
]);

export function Editor({ target }: { readonly target: Target }): ReactNode {
  return (
    <Loaded from={useOperation("editableYaml", { target })}>
      {(original) => <Draft target={target} original={original} />}
    </Loaded>
  );
}

function Draft({ target, original }: { readonly target: Target; readonly original: string }): ReactNode {
  const [start, goTo] = [useAction(), useGoTo()];
  const [edited, setEdited] = useState(original);
  const parent = useRef<HTMLDivElement>(null);
  const leave = (): void => goTo(objectPath(target, "yaml"));
  const review = (): void => start({ name: "edit", target, original, edited }, leave);
  const onSave = useEffectEvent(review);
  useEffect(() => {
    const view = new EditorView({
      parent: parent.current as HTMLElement,
      doc: original,
      extensions: [
        ...[lineNumbers(), highlightActiveLine(), history(), yaml(), syntaxHighlighting(highlighting)],
        keymap.of([{ key: "Mod-s", run: () => (onSave(), true) }, ...defaultKeymap, ...historyKeymap]),
        EditorState.tabSize.of(2),
        EditorView.cspNonce.of(styleNonce()),
        EditorView.contentAttributes.of({ "aria-label": "YAML editor", tabindex: "0" }),
        EditorView.updateListener.of(({ docChanged, state }) => docChanged && setEdited(state.doc.toString())),
      ],
    });
    view.focus();
    return () => view.destroy();
  }, [original]);
  return (
    <>
      <div className="tools">
        <span className="muted grow">Changes that others make to other fields meanwhile are kept.</span>
        <button type="button" onClick={leave}>
          Cancel
        </button>
        <button type="button" className="primary" disabled={edited === original} onClick={review}>
          Review changes
        </button>
      </div>
      <div ref={parent} className="card editor" />
    </>
  );
}
