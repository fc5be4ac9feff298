import { LuaArguments, readArguments } from "../../../wire/structs/config/extensions.ts";
import { withHttpFilters } from "../filter-chains.ts";
import { extension } from "../proto.ts";
import { beforeRouter, insertFilter } from "./insert.ts";
import { changeFilters, type Extend } from "./parts.ts";

/** The `builtin/lua` extension: runs a script on each request. */
export const addLua: Extend = (parts, { Arguments: given }, { isApiGateway = false }) => {
  const { Script: inlineCode, Listener: direction } = readArguments(LuaArguments, given);
  const filter = extension("envoy.filters.http.lua", "envoy.extensions.filters.http.lua.v3.Lua", {
    inlineCode,
  });
  return changeFilters(
    parts,
    // A gateway has only one kind of listener.
    isApiGateway ? "outbound" : direction,
    (all) => withHttpFilters(all, (filters) => insertFilter(filters, filter, beforeRouter)) ?? all,
  );
};
