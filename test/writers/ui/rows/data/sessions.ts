import { button, whenGone, type UiRow } from "../../row.ts";

export const rows: readonly UiRow[] = [
  {
    writer: "sessionEnd",
    title: "from the list",
    seed: ({ name, callEverywhere }) => callEverywhere("PUT /v1/session/create", { Name: name }),
    path: ({ name }) => `sessions?q=${name}`,
    prepare: (page) => button(page, "Destroy…").click(),
    scopeLabel: "dc2 / team",
    changes: ({ name }) => ({ [`dc2 session team/${name}`]: "deleted" }),
    races: [whenGone(({ seeded, call }) => call(`PUT /v1/session/destroy/${seeded.ID}`))],
  },
];
