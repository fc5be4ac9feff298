/** Members of the Fetch standard's `RequestInit`, and Node's `dispatcher`. */
const members = [
  "body",
  "cache",
  "credentials",
  "dispatcher",
  "duplex",
  "headers",
  "integrity",
  "keepalive",
  "method",
  "mode",
  "priority",
  "redirect",
  "referrer",
  "referrerPolicy",
  "signal",
];

/** Returns a copy that can be spread. `fetch` also reads inherited members, such as the getters of a `Request`. */
export function toPlainInit(init: RequestInit): RequestInit {
  const plain = { ...init };
  for (const name of members) if (name in init) Reflect.set(plain, name, Reflect.get(init, name));
  return plain;
}
