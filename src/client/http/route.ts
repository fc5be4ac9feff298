/** Builds paths from the API table's routes. Only types are imported from it, so the UI's bundles do not grow. */
import type { ApiPath, RouteName } from "../../wire/api/table.ts";

/** Values for the `{variables}` of a route. */
export type Variables<Name> = Name extends `${string}{${infer Variable}}${infer Rest}`
  ? Readonly<Record<Variable, string>> & Variables<Rest>
  : unknown;

type VariableArguments<Name> = Name extends `${string}{${string}` ? [variables: Variables<Name>] : [];
type MethodOf<Name> = Name extends `${infer Method} ${string}` ? Method : never;

type PathOf<Name> = Name extends `${string} ${infer Path}` ? Path : never;
type FoldersOf<Path, Done extends string = ""> = Path extends `${infer Segment}/${infer Rest}`
  ? `${Done}${Segment}/` | FoldersOf<Rest, `${Done}${Segment}/`>
  : never;

/** The path template of a route. The client library checks its paths with `satisfies`. */
export type RoutePath = PathOf<RouteName>;
/** A folder of routes. */
export type RoutePrefix = FoldersOf<RoutePath>;

/** Method and unescaped path of a request. */
export interface ApiRoute<Method = MethodOf<RouteName>> {
  readonly method: Method;
  readonly path: ApiPath;
}

/** Fills in a route. An unknown route or a missing variable does not compile. */
export function apiRoute<Name extends RouteName>(
  name: Name,
  ...variables: VariableArguments<Name>
): ApiRoute<MethodOf<Name>>;
export function apiRoute(name: RouteName, variables?: unknown): ApiRoute<unknown> {
  return fillRoute(name, variables ?? {});
}

/** As `apiRoute`, for a caller whose own signature requires the variables. */
export function fillRoute(name: RouteName, variables: object): ApiRoute {
  const space = name.indexOf(" ");
  let [path, at] = ["", space + 1];
  for (let open = name.indexOf("{"); open >= 0; open = name.indexOf("{", at)) {
    const close = name.indexOf("}", open);
    path += name.slice(at, open) + String(Reflect.get(variables, name.slice(open + 1, close)));
    at = close + 1;
  }
  return { method: name.slice(0, space), path: path + name.slice(at) } as ApiRoute;
}

/** Returns the percent-encoded path of a route, for a link or a command that the user copies. */
export function apiHref<Name extends RouteName>(name: Name, ...variables: VariableArguments<Name>): string;
export function apiHref(name: RouteName, variables?: unknown): string {
  const encoded = Object.entries<string>({ ...(variables as object) }).map(([key, value]) => [
    key,
    // The slashes of a KV key separate folders.
    key === "key" ? value.split("/").map(encodeURIComponent).join("/") : encodeURIComponent(value),
  ]);
  return fillRoute(name, Object.fromEntries(encoded) as object).path;
}
