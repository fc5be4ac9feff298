import { expect } from "bun:test";
import type { Page } from "playwright-core";
import {
  button,
  dialog,
  whenChanged,
  whenEdited,
  whenGone,
  whenTaken,
  type RowContext,
  type UiRow,
} from "../../row.ts";

const primary = { datacenter: "dc1", namespace: "default" } as const;
const scopeLabel = "All datacenters / team";
const JWT = { Providers: [{ Name: "mesh-rows", VerifyClaims: [{ Path: ["role"], Value: "admin" }] }] };
const Header = [
  { Name: "x-a", Contains: "bot", IgnoreCase: true },
  { Name: "x-b", Present: true, Invert: true },
];
const Permissions = [{ Action: "allow", HTTP: { PathPrefix: "/v1", Methods: ["GET", "PUT"], Header }, JWT }];
const sources: readonly object[] = [
  { Name: "web", Action: "allow", Description: "local" },
  { Name: "api", Permissions, Description: "rules" },
  { Name: "web", Peer: "east", Namespace: "team", Action: "allow" },
  { Name: "web", Peer: "east", Action: "allow" },
];

const entryOf = (Name: string, Sources = sources) => ({
  Kind: "service-intentions",
  Name,
  Sources,
  JWT,
  Meta: { "external-source": "kubernetes" },
});
const store =
  (changed: readonly object[]) =>
  ({ name, call }: RowContext) =>
    call("PUT /v1/config?ns=team", entryOf(name, changed));
const inEntry =
  (fields: object) =>
  ({ name }: RowContext) => ({ [`dc1 service-intentions team/${name}`]: fields });
const atSource = (at: number, fields: object) =>
  inEntry(
    Object.fromEntries(Object.entries(fields).map(([field, value]) => [`Sources.${at}.${field}`, value])),
  );
const removed = (...fields: readonly string[]) => Object.fromEntries(fields.map((field) => [field, null]));
const computed = { Precedence: 9, Type: "consul" };

async function seed({ name, federation, callInNamespaces }: RowContext): Promise<void> {
  const JSONWebKeySet = { Local: { JWKS: btoa('{"keys":[]}') } };
  await federation.call(primary, "PUT /v1/config", {
    Kind: "jwt-provider",
    Name: "mesh-rows",
    JSONWebKeySet,
  });
  await callInNamespaces("PUT /v1/config", { Kind: "service-defaults", Name: name, Protocol: "http" });
  await callInNamespaces("PUT /v1/config", entryOf(name));
}

/** Creates intentions as `intention create -meta` does. */
async function seedLegacy({ name, callInNamespaces }: RowContext): Promise<void> {
  for (const SourceName of ["web", "a/b"]) {
    await callInNamespaces("POST /v1/connect/intentions", {
      SourceName,
      DestinationName: name,
      Action: "allow",
      Description: "why",
      Meta: { ticket: "7" },
    });
  }
}

/** Also registers the destination and its downstream `web`. */
const withServices = (seedIntentions: UiRow["seed"]) => async (context: RowContext) => {
  const { name, call } = context;
  const Proxy = {
    DestinationServiceName: "web",
    Upstreams: [{ DestinationName: name, LocalBindPort: 9191 }],
  };
  const services = [
    { Service: name, Port: 80, Connect: { Native: true } },
    { Service: "web", Port: 81 },
    { Service: "web-sidecar-proxy", Kind: "connect-proxy", Port: 82, Proxy },
  ];

  await seedIntentions(context);
  for (const Service of services)
    await call("PUT /v1/catalog/register", { Node: name, Address: "127.0.0.1", Service });
};

const list = ({ name }: RowContext) => `intentions?q=${name}`;
const topology = ({ name }: RowContext) => `services/${name}/topology`;
const openIntention = (page: Page, source: string, { name }: RowContext) =>
  page.getByRole("link", { name: `${source} → ${name}`, exact: true }).click();
const sourceField = (page: Page) => page.locator("input[list]").first();
const pathField = (page: Page) => page.getByLabel("Path starts with");
const warning = "Kubernetes manages this";

export const rows: readonly UiRow[] = [
  {
    writer: "intention.create",
    title: "from a peer to another namespace",
    scope: { datacenter: "dc2", namespace: "default" },
    seed,
    path: ({ name }) => `intentions/create?peer=east&destination=team/${name}`,
    prepare: (page) => sourceField(page).fill("api"),
    button: "Create",
    changes: atSource(4, { Name: "api", Peer: "east", Action: "deny", ...computed }),
    races: [whenTaken(store([...sources, { Name: "api", Peer: "east", Action: "allow" }]))],
    draft: sourceField,
  },
  {
    writer: "intention.create",
    title: "from another namespace, beside intentions with metadata",
    seed: seedLegacy,
    path: ({ name }) => `intentions/create?destination=${name}`,
    prepare: (page) => sourceField(page).fill("default/web"),
    button: "Create",
    changes: atSource(2, {
      Name: "web",
      Namespace: "default",
      Action: "deny",
      LegacyID: expect.any(String),
      ...computed,
    }),
    races: [],
  },
  {
    writer: "intention.update",
    title: "the path of an HTTP rule",
    seed,
    path: ({ name }) => `intentions/:default:api::default:${name}`,
    prepare: async (page) => {
      await page.getByText(warning).waitFor();
      await pathField(page).fill("/v2");
    },
    button: "Save",
    changes: atSource(1, { "Permissions.0.HTTP.PathPrefix": "/v2" }),
    races: [
      whenEdited(store(sources.with(1, { ...sources[1], Description: "theirs" }))),
      whenGone(store(sources.toSpliced(1, 1))),
    ],
    draft: pathField,
  },
  {
    writer: "intention.update",
    title: "with metadata, and a slash in the source's name",
    seed: seedLegacy,
    path: list,
    prepare: async (page, context) => {
      await openIntention(page, "team/a/b", context);
      await page.getByRole("radio", { name: "Deny" }).check();
    },
    button: "Save",
    changes: atSource(1, { Action: "deny" }),
    races: [],
  },
  {
    writer: "intention.delete",
    title: "from a peer's default namespace",
    seed,
    path: list,
    prepare: async (page, context) => {
      await openIntention(page, "web (east)", context);
      await button(page, "Delete…").click();
      await dialog(page).getByText(warning).waitFor();
    },
    scopeLabel,
    changes: atSource(3, removed("Name", "Peer", "Action", "Precedence", "Type")),
    races: [
      whenChanged(store(sources.with(3, { ...sources[3], Action: "deny" }))),
      whenGone(store(sources.slice(0, 3))),
    ],
  },
  {
    writer: "intention.delete",
    title: "beside an intention with metadata",
    seed: seedLegacy,
    path: list,
    prepare: async (page, context) => {
      await openIntention(page, "team/a/b", context);
      await button(page, "Delete…").click();
    },
    scopeLabel,
    changes: atSource(
      1,
      removed("Name", "Action", "Description", "Precedence", "Type", "LegacyID", "LegacyMeta.ticket"),
    ),
    races: [],
  },
  {
    writer: "connectionAction",
    title: "deny",
    seed: withServices(seed),
    path: topology,
    prepare: async (page) => {
      await page.getByTitle("Deny…").click();
      await dialog(page).getByText(warning).waitFor();
    },
    scopeLabel,
    changes: atSource(0, { Action: "deny" }),
    races: [
      whenChanged(store(sources.with(0, { Name: "web", Permissions }))),
      {
        title: "does not allow what someone else denied",
        act: async (context, page) => {
          await store(sources.with(0, { Name: "web", Action: "deny" }))(context);
          await page.getByTitle("Allow…").waitFor();
        },
        message: "Saved intention",
      },
    ],
  },
  {
    writer: "connectionAction",
    title: "allow what the default policy denies",
    seed: withServices(({ name, federation }) =>
      federation.call(primary, `PUT /v1/connect/intentions/exact?source=web&destination=${name}`, {
        Action: "deny",
      }),
    ),
    path: topology,
    prepare: (page) => page.getByTitle("Allow…").click(),
    scopeLabel,
    changes: (context) =>
      inEntry({
        created: {
          Kind: "service-intentions",
          Name: context.name,
          "Sources.0.Name": "web",
          "Sources.0.Action": "allow",
          "Sources.0.Precedence": 9,
          "Sources.0.Type": "consul",
        },
      })(context),
    races: [
      whenChanged(({ name, call }) =>
        call(`PUT /v1/connect/intentions/exact?source=web&destination=${name}`, { Action: "deny" }),
      ),
    ],
  },
  {
    writer: "connectionAction",
    title: "deny an intention with metadata",
    seed: withServices(seedLegacy),
    path: topology,
    prepare: (page) => page.getByTitle("Deny…").click(),
    scopeLabel,
    changes: atSource(0, { Action: "deny" }),
    races: [],
  },
];
