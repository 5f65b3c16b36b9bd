// Caches a value that is parsed from files, for programs that poll them.

type ReadFile = (path: string) => string;

/** Memoizes `parse`: it runs again only when a file that it read has changed. Its errors propagate. */
export function memoizedOnFiles<Value>(readFile: ReadFile, parse: (readFile: ReadFile) => Value): () => Value {
  let known: { readonly files: ReadonlyMap<string, string>; readonly value: Value } | undefined;
  const isUnchanged = ([path, text]: readonly [string, string]): boolean => {
    try {
      return readFile(path) === text;
    } catch {
      return false; // `parse` reports an unreadable file in its own way
    }
  };
  return () => {
    if (known !== undefined && [...known.files].every(isUnchanged)) return known.value;
    const files = new Map<string, string>();
    const value = parse((path) => {
      const text = readFile(path);
      files.set(path, text);
      return text;
    });
    known = { files, value };
    return value;
  };
}
