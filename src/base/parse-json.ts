import { isObject } from './is-object.ts';

/** Undefined if the text is no JSON. */
export function parseJson(text = ''): unknown {
  try {
    // An exception is slow, and most callers have no text at most times.
    return text === '' ? undefined : JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** Empty if the text is no JSON of an object. */
export function parseFields(text?: string): Readonly<Record<string, unknown>> {
  const value = parseJson(text);
  return isObject(value) ? value : {};
}
