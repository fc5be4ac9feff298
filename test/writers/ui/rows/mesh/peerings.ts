import { expect } from "bun:test";
import type { Page } from "playwright-core";
import { until } from "../../../../../src/runtime/testing/until.ts";
import { startAgent } from "../../../../../tools/harness/agent-process.ts";
import { program } from "../../../../../tools/harness/program.ts";
import { atEnd } from "../../../../support/at-end.ts";
import type { Datacenter, Json } from "../../../federation.ts";
import { readState } from "../../../state.ts";
import { button, dialog, whenChanged, whenGone, whenTaken, type RowContext, type UiRow } from "../../row.ts";

const scope = { datacenter: "dc1", namespace: "team" } as const;
const primary = { datacenter: "dc1", namespace: "default" } as const;
const Meta = { owner: "shop" };

const createIn =
  (datacenter: Datacenter) =>
  ({ name, federation }: RowContext) =>
    federation.call({ ...primary, datacenter }, "POST /v1/peering/token", { PeerName: name, Meta });
const seed = (context: RowContext) => Promise.all([createIn("dc1")(context), createIn("dc2")(context)]);
const remove = ({ name, federation }: RowContext) => federation.call(primary, `DELETE /v1/peering/${name}`);

async function replace(context: RowContext): Promise<void> {
  await remove(context);
  await readState(context.federation);
  await createIn("dc1")(context);
}

let peerUrl: Promise<string> | undefined;

/** Returns a token of a cluster outside the federation. */
async function generatePeerToken({ name }: RowContext): Promise<string> {
  peerUrl ??= startAgent([program], { extra: ["-datacenter=far"] }).then((agent) => {
    atEnd(async () => agent[Symbol.asyncDispose]());
    return agent.httpUrl;
  });

  const url = `${await peerUrl}/v1/peering/token`;
  const reply: Json = await until("the peer's token", async () =>
    (await fetch(url, { method: "POST", body: JSON.stringify({ PeerName: name }) })).json(),
  );
  return reply.PeeringToken;
}

/** Exports `db` of the default namespace to the row's peer, and that of `team` to the given peers. */
function storeExports({ name, federation }: RowContext, peers: readonly string[]): Promise<unknown> {
  return federation.call(primary, "PUT /v1/config", {
    Kind: "exported-services",
    Name: "default",
    Services: [
      { Name: "db", Consumers: [{ Peer: name }] },
      { Name: "db", Namespace: "team", Consumers: peers.map((Peer) => ({ Peer })) },
    ],
    Meta: { "external-source": "kubernetes" },
  });
}

const addExport = (context: RowContext) => storeExports(context, ["west", context.name]);
const removeExport = (context: RowContext) => storeExports(context, ["west"]);
const exportsPath = ({ name }: RowContext) => `peers/${name}/exported-services`;
const exportChange = (peer: string | null) => ({
  "dc1 exported-services default/default": { "Services.1.Consumers.1.Peer": peer },
});

const nameField = (page: Page) => page.getByLabel("Peer name");
const tokenField = (page: Page) => page.locator("form textarea");
const exportField = (page: Page) => page.getByLabel("Service to export");
const loaded = "open the UI of an agent there";

export const rows: readonly UiRow[] = [
  {
    writer: "peeringToken",
    title: "for a new peering",
    scope,
    seed: createIn("dc2"),
    path: () => "peers?add=token",
    prepare: (page, { name }) => nameField(page).fill(name),
    button: "Generate token",
    success: "-peering-token=",
    changes: ({ name }) => ({
      [`dc1 peering default/${name}`]: { created: expect.objectContaining({ Name: name }) },
    }),
    races: [whenTaken(createIn("dc1"))],
    draft: nameField,
    notOfferedElsewhere: { button: "Generate token", loaded },
  },
  {
    writer: "peeringToken",
    title: "renewed from the peering's page",
    scope,
    seed,
    path: ({ name }) => `peers/${name}`,
    prepare: (page) => page.getByRole("link", { name: "Generate new token" }).click(),
    button: "Generate token",
    success: "-peering-token=",
    // The state omits the secret.
    changes: () => ({}),
    races: [whenGone(remove)],
  },
  {
    writer: "peeringEstablishment",
    title: "with a new peer",
    scope,
    seed: async (context) => {
      await createIn("dc2")(context);
      return generatePeerToken(context);
    },
    path: () => "peers?add=link",
    prepare: async (page, { name, seeded }) => {
      await nameField(page).fill(name);
      await tokenField(page).fill(seeded);
    },
    button: "Establish peering",
    changes: ({ name }) => ({
      [`dc1 peering default/${name}`]: {
        created: expect.objectContaining({ Name: name, "Remote.Datacenter": "far" }),
      },
    }),
    races: [whenTaken(createIn("dc1"))],
    draft: tokenField,
  },
  {
    writer: "peeringDeletion",
    title: "from its page",
    scope,
    seed,
    path: ({ name }) => `peers/${name}`,
    prepare: (page) => button(page, "Delete…").click(),
    scopeLabel: "dc1",
    changes: ({ name }) => ({ [`dc1 peering default/${name}`]: "deleted" }),
    races: [whenChanged(replace), whenGone(remove)],
    notOfferedElsewhere: { button: "Delete…", loaded },
  },
  {
    writer: "exportCreation",
    title: "of a service in a namespace",
    scope,
    seed: (context) => Promise.all([seed(context), removeExport(context)]),
    path: exportsPath,
    prepare: (page) => exportField(page).fill("db"),
    button: "Export",
    changes: ({ name }) => exportChange(name),
    races: [whenTaken(addExport)],
    draft: exportField,
  },
  {
    writer: "exportDeletion",
    title: "of a service in a namespace",
    scope,
    seed: (context) => Promise.all([seed(context), addExport(context)]),
    path: exportsPath,
    prepare: async (page) => {
      const has = page.getByRole("link", { name: "db", exact: true });
      await button(page.getByRole("row").filter({ has }), "Stop…").click();
      await dialog(page).getByText("Kubernetes manages this").waitFor();
    },
    scopeLabel: "dc1",
    changes: () => exportChange(null),
    races: [whenGone(removeExport)],
  },
];
