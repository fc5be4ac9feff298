/** Routes of a resource that is read, replaced and deleted at one path. */
import type { RouteName, TablePath } from "../../wire/api/table.ts";
import { fillRoute, type ApiRoute } from "./route.ts";

type ItemMethod = "GET" | "PUT" | "DELETE";
type ItemPath<Path = TablePath> = Path extends `${string}/{${"id" | "name" | "accessor"}}`
  ? `${ItemMethod} ${Path}` extends RouteName
    ? Path
    : never
  : never;

/** Returns the route of one resource; `key` is its ID or name. */
export type ItemRoutes = (method: ItemMethod, key: string) => ApiRoute;

/** Compiles only if the path of `read` has all three methods. */
export function itemRoutes(read: `GET ${ItemPath}`): ItemRoutes {
  return (method, key) => ({ ...fillRoute(read, { id: key, name: key, accessor: key }), method });
}
