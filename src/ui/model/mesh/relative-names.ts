/**
 * The mesh pages name a service of another namespace `team/web`, and one of the page's namespace `web`. The intentions
 * API reads names the same way, so they can be sent back as they are.
 */

/** An empty `namespace` is the page's own, and an empty `own` the default one. */
export function relativeName(own: string, namespace: string, name: string): string {
  return namespace === "" || namespace === (own || "default") ? name : `${namespace}/${name}`;
}

/** The namespace is `undefined` for the page's own. */
export function splitRelativeName(relative: string): {
  readonly namespace: string | undefined;
  readonly name: string;
} {
  const [, namespace, name = relative] = /^([a-z\d-]+|\*)\/(.+)$/u.exec(relative) ?? [];
  return { namespace, name };
}

interface Context {
  readonly own: string;
  /** Namespace of an object that names none: `default` in catalog rows, and "" in config entries. */
  readonly implied: string;
  /** The enclosing config entry's name, which a reference without a service means. */
  readonly entry?: string;
}

/** Returns a response in which every name of a service is relative. For display only. */
export function withRelativeNames(json: unknown, context: Context): unknown {
  if (Array.isArray(json)) return json.map((item) => withRelativeNames(item, context));
  if (typeof json !== "object" || json === null) return json;
  const given = json as Readonly<Record<string, unknown>>;
  const text = (field: string): string => (typeof given[field] === "string" ? given[field] : "");
  const inner = { ...context, entry: context.entry || text("Name") };
  const row = Object.fromEntries(
    Object.entries(given).map(([field, value]) => [field, withRelativeNames(value, inner)]),
  );
  const rename = (field: string, namespace: string, name = text(field)): void => {
    if (name !== "") row[field] = relativeName(context.own, namespace, name);
  };
  for (const side of ["Source", "Destination"]) rename(`${side}Name`, text(`${side}NS`));
  if (text("Name") !== "" && text("Service") === "") rename("Name", text("Namespace") || context.implied);
  else if (text("Namespace") !== "") rename("Service", text("Namespace"), text("Service") || inner.entry);
  return row;
}
