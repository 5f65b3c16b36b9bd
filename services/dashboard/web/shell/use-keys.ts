// Keyboard shortcuts of single keys. They rest while the user types or a dialog is open.
import { useEffect, useEffectEvent } from "react";

export function useKeys(handlers: Readonly<Record<string, () => void>>): void {
  const onKey = useEffectEvent((event: KeyboardEvent) => {
    const target = event.target as HTMLElement;
    const isTyping =
      target.closest("input:not([type=range],[type=checkbox]), textarea, select, [contenteditable]") !== null;
    const hasModifier = event.ctrlKey || event.metaKey;
    const handler = handlers[hasModifier ? `mod+${event.key}` : event.key];
    if (handler === undefined || event.altKey || event.defaultPrevented || (isTyping && !hasModifier)) return;
    if (document.querySelector("dialog[open]") !== null || target.closest(".xterm") !== null) return;
    if (event.key === "Enter" && target.closest("a, button, summary") !== null) return;
    event.preventDefault();
    handler();
  });
  useEffect(() => {
    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  }, []);
}
