/** Writers of prepared queries. The API has no check-and-set, and the servers validate a definition. */
import { textField, type JsonRecord } from "../../client/json/shape.ts";
import { queryCreate, queryDelete, queryList, queryRead, queryUpdate } from "../../client/queries/queries.ts";
import { renderQueryText } from "../model/queries/query-text.ts";
import type { Resource } from "../writes/resource.ts";

export const preparedQuery: Resource<JsonRecord> = {
  identify: (query) => ({
    name: textField(query, "Name") || textField(query, "ID"),
    reach: "datacenter",
    namespace: null,
  }),
  render: renderQueryText,
  async find(agent, query) {
    const id = textField(query, "ID");
    if (id !== "") return (await queryRead(agent, id)).value;

    const name = textField(query, "Name").toLowerCase();
    if (name === "") return undefined;
    return (await queryList(agent)).value.find(({ Name }) => Name.toLowerCase() === name);
  },
  async store(agent, query, current) {
    if (current === undefined) return { ...query, ID: await queryCreate(agent, query) };

    const id = textField(current, "ID");
    await queryUpdate(agent, id, query);
    return (await queryRead(agent, id)).value;
  },
  async remove(agent, current) {
    await queryDelete(agent, textField(current, "ID"));
    return true;
  },
};
