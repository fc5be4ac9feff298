import { expect } from "bun:test";
import type { Page } from "playwright-core";
import { readState } from "../../../state.ts";
import { button, whenChanged, whenGone, whenTaken, type RowContext, type UiRow } from "../../row.ts";

const queryOf = (Name: string) => ({
  Name,
  Token: "stored-token",
  Template: { Type: "name_prefix_match", Regexp: "^ui(.*)$", RemoveEmptyTags: true },
  Service: {
    Service: "db",
    Namespace: "team",
    Failover: { Targets: [{ Datacenter: "dc1", Namespace: "team" }, { Peer: "east" }] },
    OnlyPassing: true,
    IgnoreCheckIDs: ["disk"],
    Near: "_agent",
    Tags: ["v1", "!old"],
    NodeMeta: { rack: "" },
    ServiceMeta: { canary: "" },
    Connect: true,
  },
  DNS: { TTL: "10s" },
});

async function seed({ name, call }: RowContext): Promise<unknown> {
  await call("POST /v1/query?dc=dc1", queryOf(name));
  const Session = (await call("PUT /v1/session/create?ns=default", { Name: name })).ID;
  return { Session, ...(await call("POST /v1/query", { ...queryOf(name), Session })) };
}

const field = (page: Page) => page.getByLabel("Definition (JSON)");
const path = ({ seeded }: RowContext) => `queries/${seeded.ID}`;
const changeTo =
  (fields: object) =>
  ({ name, seeded, call }: RowContext) =>
    call(`PUT /v1/query/${seeded.ID}`, { ...queryOf(name), ...seeded, ...fields });
const change = changeTo({ DNS: { TTL: "30s" } });
const remove = ({ seeded, call }: RowContext) => call(`DELETE /v1/query/${seeded.ID}`);
const ttlChange = ({ name }: RowContext) => ({
  [`dc2 prepared-query default/${name}`]: { "DNS.TTL": "20s" },
});

export const rows: readonly UiRow[] = [
  {
    writer: "preparedQuery.create",
    title: "from JSON",
    seed: ({ name, call }) => call("POST /v1/query?dc=dc1", queryOf(name)),
    path: () => "queries/create",
    prepare: (page, { name }) => field(page).fill(JSON.stringify({ Name: name, Service: { Service: "db" } })),
    button: "Create",
    changes: ({ name }) => ({
      [`dc2 prepared-query default/${name}`]: {
        created: { ID: expect.any(String), Name: name, "Service.Service": "db" },
      },
    }),
    races: [whenTaken(({ name, call }) => call("POST /v1/query", queryOf(name.toUpperCase())))],
  },
  {
    writer: "preparedQuery.update",
    title: "the DNS TTL",
    seed,
    path,
    prepare: async (page) => field(page).fill((await field(page).inputValue()).replace("10s", "20s")),
    button: "Save",
    changes: ttlChange,
    races: [
      { title: "shows a concurrent change", act: change, message: "Not saved" },
      {
        title: "keeps a rotated token",
        act: changeTo({ Token: "rotated" }),
        message: /^Saved/u,
        changes: ttlChange,
      },
      whenGone(remove),
    ],
    draft: field,
  },
  {
    writer: "preparedQuery.update",
    title: "a token that the operator cannot read",
    seed,
    path,
    prepare: async (page, { name, federation }) => {
      const primary = { datacenter: "dc1", namespace: "default" } as const;
      await federation.call(primary, "PUT /v1/acl/policy", {
        Name: name,
        Rules: 'query_prefix "" { policy = "write" }',
      });
      const { SecretID } = await federation.call(primary, "PUT /v1/acl/token", {
        Policies: [{ Name: name }],
      });
      await readState(federation);
      await page.evaluate(`sessionStorage["proconsul-token"] = "${SecretID}"`);
      await page.reload();

      const source = await field(page).inputValue();
      await field(page).fill(source.replace("10s", "20s"));
      await button(page, "Save").click();
      await page.getByText("Not saved: enter a token").waitFor();

      await field(page).fill(source.replace("<hidden>", ""));
      await button(page, "Save").click();
      await page.getByText("This removes the query's token.").waitFor();
      await button(page, "Cancel").click();

      await field(page).fill(source.replace("<hidden>", "typed-token"));
    },
    button: "Save",
    changes: ({ name }) => ({ [`dc2 prepared-query default/${name}`]: { Token: "typed-token" } }),
    races: [],
  },
  {
    writer: "preparedQuery.delete",
    title: "from its page",
    seed,
    path,
    prepare: (page) => button(page, "Delete…").click(),
    scopeLabel: "dc2",
    changes: ({ name }) => ({ [`dc2 prepared-query default/${name}`]: "deleted" }),
    races: [whenChanged(change), whenGone(remove)],
  },
];
