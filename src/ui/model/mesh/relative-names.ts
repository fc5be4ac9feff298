/**
 * The mesh pages name a service of another namespace `team/web`, and one of the page's namespace `web`. A peer's
 * services are named relative to its default namespace.
 */

/** An empty `namespace` is the page's own, and an empty `own` the default one. */
export function relativeName(own: string, namespace: string, name: string): string {
  return namespace === "" || namespace === (own || "default") ? name : `${namespace}/${name}`;
}

/** As `relativeName`, but the service `a/b` gets a prefix, so that it cannot pose as `b` of the namespace `a`. */
export function unambiguousName(own: string, namespace: string, name: string): string {
  return name.includes("/") ? `${namespace || own || "default"}/${name}` : relativeName(own, namespace, name);
}

/** Inverts `unambiguousName`, also for a typed name. */
export function resolveName(own: string, relative: string): readonly [namespace: string, name: string] {
  const at = relative.indexOf("/");
  return [(at > 0 ? relative.slice(0, at) : own || "default").toLowerCase(), relative.slice(at + 1)];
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
  // The name of a config entry is no reference, and stays as it is.
  const nameOf = context.implied === "" ? relativeName : unambiguousName;
  const rename = (field: string, namespace: string, name = text(field)): void => {
    if (name !== "") row[field] = nameOf(context.own, namespace, name);
  };
  for (const side of ["Source", "Destination"]) {
    const [namespace, name] = [text(`${side}NS`), text(`${side}Name`)];
    const own = text(`${side}Peer`) === "" ? context.own : "";
    if (namespace !== "" && name !== "") row[`${side}Name`] = unambiguousName(own, namespace, name);
  }
  if (text("Name") !== "" && text("Service") === "") rename("Name", text("Namespace") || context.implied);
  else if (text("Namespace") !== "") rename("Service", text("Namespace"), text("Service") || inner.entry);
  return row;
}
