/** Locks with their holders and waiters, the most contended first. */
import type { JSX } from "preact";
import type { ListedLock } from "../../../client/locks/lock-list.ts";
import { parentOfSequenceKey } from "../../../domain/sequence-keys.ts";
import { locksOf } from "../../data/sources/lock-parties.ts";
import { cliCommand } from "../../model/commands.ts";
import { compareNames } from "../../model/names.ts";
import type { SearchFields } from "../../model/search-words.ts";
import { EmptyHint } from "../../parts/empty-hint.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useTarget } from "../../parts/hooks/use-target.ts";
import { useSearch } from "../../parts/search-field.tsx";
import { useText, useUi } from "../../parts/ui.ts";
import { text } from "./text.ts";
import { ListingTable } from "../../parts/listing.tsx";
import { Parties } from "./parties.tsx";

const partiesOf = ({ Holders, Waiters }: ListedLock): ListedLock["Holders"] => [...Holders, ...Waiters];

const fields: SearchFields<ListedLock> = {
  prefix: ({ Key }) => [Key],
  session: (lock) => partiesOf(lock).flatMap(({ Name, Session }) => [Name, Session]),
  node: (lock) => partiesOf(lock).map(({ Node }) => Node),
};

/** The list of queues shows these. */
const isClaim = ({ Key, Waiters }: ListedLock): boolean =>
  Waiters.length === 0 && parentOfSequenceKey(Key)?.endsWith("/") === true;

export function Locks(): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const search = useSearch(fields);
  const prefix = /(?:^|\s)prefix:(\S+)/u.exec(search.typed)?.[1] ?? "";

  return (
    <ListingTable
      label={words.locks}
      live={useLive(locksOf(prefix, { recurse: true }))}
      search={search}
      hint={words.lockHint}
      arrange={(rows) =>
        rows
          .filter((lock) => !isClaim(lock) && search.fits(lock))
          .sort((one, other) => other.Waiters.length - one.Waiters.length)
      }
      idOf={({ Key }) => Key}
      hrefOf={({ Key }) => router.href({ page: "key", key: Key })}
      empty={
        <EmptyHint
          text={words.noLocks}
          command={cliCommand(useTarget(), "lock", { names: ["my-service/leader", "sleep", "60"] })}
        />
      }
      columns={[
        {
          name: "key",
          title: words.key,
          width: "minmax(120px, 1fr)",
          cell: (lock) => <LockName lock={lock} />,
          compare: (one, other) => compareNames(one.Key, other.Key),
        },
        {
          name: "holders",
          title: words.holders,
          width: "minmax(140px, 1fr)",
          cell: ({ Holders }) => <Parties parties={Holders} />,
        },
        {
          name: "waiters",
          title: words.waiters,
          width: "minmax(140px, 1fr)",
          cell: ({ Waiters }) => <Parties parties={Waiters} isQueue />,
        },
      ]}
    />
  );
}

function LockName({ lock }: { readonly lock: ListedLock }): JSX.Element {
  const words = useText(text);
  const { Mode, Limit = 0 } = partiesOf(lock)[0] ?? {};
  const state =
    Mode === "barrier"
      ? words.barrier(partiesOf(lock).length, Limit)
      : words.slots(lock.Holders.length, Limit);
  return (
    <>
      {lock.Key} {Limit === 0 ? null : <span class="tag after">{state}</span>}
    </>
  );
}

/** Shows on a key's page what its entry does not: waiters, shared holders, and how long it has been held. */
export function KeyLock({ name }: { readonly name: string }): JSX.Element | null {
  const words = useText(text);
  const lock = useLive(locksOf(name, { recurse: false })).value.value?.rows[0];
  if (lock === undefined || partiesOf(lock).every(({ Since }) => Since === undefined)) return null;
  return (
    <dl class="facts key-lock">
      <div>
        <dt>{words.holders}</dt>
        <dd>
          <Parties parties={lock.Holders} />
        </dd>
      </div>
      <div>
        <dt>{words.waiters}</dt>
        <dd>
          <Parties parties={lock.Waiters} isQueue />
        </dd>
      </div>
    </dl>
  );
}
