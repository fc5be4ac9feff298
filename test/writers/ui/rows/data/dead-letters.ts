import { scopes } from "../../../federation.ts";
import { button, dialog, type Changes, type RowContext, type UiRow } from "../../row.ts";

/** Returns the key of a new dead letter. */
async function addLetter({ name, federation, scope }: RowContext): Promise<string> {
  const put = (path: string) => federation.call(scope, `PUT /v1/${path}`);
  const { ID } = await put("session/create");
  const key = await put(`kv/${name}/?sequence`);
  await put(`queue/claim/${name}/?session=${ID}`);
  await put(`queue/release/${key}?session=${ID}&reason=corrupt`);
  await put(`session/destroy/${ID}`);
  return key;
}

/** Returns the keys of the two letters in the row's scope. */
async function seed(context: RowContext): Promise<readonly string[]> {
  await context.callEverywhere(`PUT /v1/queue/settings/${context.name}/?max-attempts=1`);
  for (const scope of scopes.filter((one) => !Bun.deepEquals(one, context.scope))) {
    await addLetter({ ...context, scope });
  }
  return [await addLetter(context), await addLetter(context)];
}

const path = ({ name }: RowContext) => `sessions/queues?dead=${name}/`;
const deleted = (keys: readonly string[]): Changes =>
  Object.fromEntries(keys.map((key) => [`dc2 key team/${key}`, "deleted"]));

export const rows: readonly UiRow[] = [
  {
    writer: "deadLetterRetry",
    title: "one letter",
    seed,
    path,
    prepare: (page, { seeded }) => button(page, `Retry ${seeded[0]}`).waitFor(),
    button: /^Retry ui/u,
    changes: ({ seeded }) => ({
      [`dc2 key team/${seeded[0]}`]: { LockIndex: null, "Item.State": null },
    }),
    races: [],
  },
  {
    writer: "deadLetterDeletion",
    title: "all of a queue",
    seed,
    path,
    prepare: async (page) => {
      await button(page, "Delete all…").click();
      await dialog(page).getByText("Delete 2 dead letters?").waitFor();
    },
    scopeLabel: "dc2 / team",
    changes: ({ seeded }) => deleted(seeded),
    races: [
      {
        title: "keeps a retried letter and a later one",
        act: async (context) => {
          await addLetter(context);
          await context.call(`PUT /v1/queue/retry/${context.seeded[0]}`);
        },
        message: "Already gone",
        changes: ({ seeded }) => deleted([seeded[1]]),
      },
    ],
  },
];
