import { callIndexed } from "../../client/http/api.ts";
import { listOf } from "../../client/json/reader.ts";
import { toSession, type Session } from "../../client/sessions/session-list.ts";
import { sessionDestroy } from "../../client/sessions/session.ts";
import { RefusedWrite, type Writer } from "../writes/writer.ts";

export const sessionEnd: Writer<Session> = {
  identify: ({ Name, ID }) => ({ name: Name || ID, reach: "datacenter" }),
  async write(agent, { ID: id }) {
    // Destroying an absent session succeeds.
    const { value, isFiltered } = await callIndexed(agent, "GET /v1/session/info/{id}", {
      id,
      to: listOf(toSession),
    });
    if (value.length === 0 && isFiltered !== true) throw new RefusedWrite("gone");

    await sessionDestroy(agent, id);
  },
};
