// The heading of a page, and the controls that several pages have in it.
import { type ReactNode, useRef } from "react";
import { useKeys } from "../shell/use-keys.ts";
import { Icon } from "./icon.tsx";

export function Page({
  title,
  note,
  tools,
  children,
}: { readonly title: string } & Partial<Record<"note" | "tools" | "children", ReactNode>>): ReactNode {
  return (
    <div className="page" role="region" aria-label={title} tabIndex={0}>
      <title>{`${title} · Keelson`}</title>
      <div className="page-heading">
        <h1>{title}</h1>
        <span className="muted page-note">{note}</span>
        <div className="tools">{tools}</div>
      </div>
      {children}
    </div>
  );
}

type Control<Value> = { readonly label: string; readonly value: Value; readonly onChange: (value: Value) => void };

export function SearchField({ label, value, onChange }: Control<string>): ReactNode {
  const input = useRef<HTMLInputElement>(null);
  useKeys({ "/": () => input.current?.focus() });
  return (
    <div className="search-field">
      <Icon name="search" />
      <input
        ref={input}
        type="search"
        aria-label={label}
        placeholder={label}
        value={value}
        onChange={({ target }) => onChange(target.value)}
        onKeyDown={({ key, currentTarget }) => key === "Enter" && currentTarget.blur()}
      />
      <kbd aria-hidden>/</kbd>
    </div>
  );
}

export function Checkbox({ label, value, onChange }: Control<boolean>): ReactNode {
  return (
    <label className="field">
      <input type="checkbox" checked={value} onChange={({ target }) => onChange(target.checked)} /> {label}
    </label>
  );
}

export function Select({
  label,
  value,
  onChange,
  options,
}: Control<string> & { readonly options: readonly (readonly [string, string])[] }): ReactNode {
  return (
    <select aria-label={label} value={value} onChange={({ target }) => onChange(target.value)}>
      {options.map(([option, text]) => (
        <option key={option} value={option}>
          {text}
        </option>
      ))}
    </select>
  );
}

const spans = Object.entries({
  "5 minutes": 5,
  "15 minutes": 15,
  "1 hour": 60,
  "6 hours": 360,
  "24 hours": 1_440,
  "7 days": 10_080,
});
const monthSpan = ["30 days", 43_200] as const;

/** The value is in milliseconds. */
export function SpanSelect({
  label,
  value,
  onChange,
  hasMonth,
}: Control<number> & { readonly hasMonth?: boolean }): ReactNode {
  const offered = hasMonth === true ? [...spans, monthSpan] : spans;
  const options = offered.map(([text, minutes]) => [String(minutes * 60_000), text] as const);
  return <Select label={label} value={String(value)} onChange={(text) => onChange(Number(text))} options={options} />;
}
