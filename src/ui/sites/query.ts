/** Filters and the open site are in the URL, so that a reload restores them. */
import { signal } from "@preact/signals";

export const query = signal(new URLSearchParams(location.search));

/** Replaces the values of the given parameters, without adding a history entry. */
export function setQuery(changes: Readonly<Record<string, readonly string[]>>): void {
  const next = new URLSearchParams(query.value);
  for (const [name, values] of Object.entries(changes)) {
    next.delete(name);
    for (const value of values) next.append(name, value);
  }
  query.value = next;
  history.replaceState(null, "", next.size === 0 ? location.pathname : `?${next.toString()}`);
}

export function toggleQuery(name: string, value: string): void {
  const values = query.value.getAll(name);
  setQuery({ [name]: values.includes(value) ? values.filter((one) => one !== value) : [...values, value] });
}
