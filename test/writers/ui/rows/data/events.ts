import { button, dialog, type UiRow } from "../../row.ts";

export const rows: readonly UiRow[] = [
  {
    writer: "userEvent",
    title: "with both filters",
    seed: ({ name, callEverywhere }) => callEverywhere("PUT /v1/agent/service/register", { Name: name }),
    path: () => "events",
    prepare: async (page, { name }) => {
      await button(page, "Fire event…").click();
      const fields = { Name: name, Payload: "v2", "Node filter": "host", "Service filter": name };
      for (const [label, value] of Object.entries(fields)) await dialog(page).getByLabel(label).fill(value);
    },
    scopeLabel: "dc2",
    changes: ({ name }) => ({
      [`dc2 event default/${name}`]: {
        created: { Name: name, Payload: "v2", NodeFilter: "host", ServiceFilter: name },
      },
    }),
    races: [],
    draft: (page) => dialog(page).getByLabel("Payload"),
  },
];
