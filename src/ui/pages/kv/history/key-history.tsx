/** History tab of a key. The compared versions are in the URL, as `from` and `to`. */
import type { JSX } from "preact";
import type { KvVersion } from "../../../../client/kv/history.ts";
import { versionsOf, versionValues } from "../../../data/sources/key-history.ts";
import { listsChanges } from "../../../model/kv/history.ts";
import { parentOf } from "../../../model/kv/paths.ts";
import { Loaded } from "../../../parts/loaded.tsx";
import { usePageStyle } from "../../../parts/page-style.ts";
import { useText, useUi } from "../../../parts/ui.ts";
import { useLive } from "../../../parts/hooks/use-live.ts";
import style from "../../../style/keys-table.css" with { type: "text" };
import { renderSize } from "../../../text/size.ts";
import { ValueComparison } from "../edit/comparison.tsx";
import { Masked } from "../masked.tsx";
import { KeepOffer } from "./keep.tsx";
import { NoHistory, Operation, PurgeButton, WhenAndWho } from "./parts.tsx";
import { RestoreButton } from "./restore.tsx";
import { text } from "./text.ts";

interface HistoryProps {
  readonly name: string;
  readonly disabledReason: string | undefined;
}

/** Compared versions. `from` is undefined for the oldest one alone. */
interface Compared {
  readonly from: KvVersion | undefined;
  readonly to: KvVersion;
}

export function KeyHistory(props: HistoryProps): JSX.Element {
  usePageStyle(style);
  const { name, disabledReason } = props;
  const words = useText(text);
  const { value: query } = useUi().router.query;

  return (
    <Loaded live={useLive(versionsOf(name))}>
      {({ found, recording }) => {
        const requested = (side: string): KvVersion | undefined =>
          found.find(({ Version }) => String(Version) === query.get(side));
        const to = requested("to") ?? found[0];
        if (to === undefined || !listsChanges(recording)) {
          return <NoHistory recording={recording} empty={words.noVersions} />;
        }

        const compared = { to, from: requested("from") ?? found[found.indexOf(to) + 1] };
        const omitted = [to, compared.from].find((one) => one?.ValueOmitted === true);
        return (
          <>
            <KeepOffer prefix={parentOf(name) || name} recording={recording} />
            <VersionTable {...props} versions={found} compared={compared} />
            {omitted === undefined ? (
              <Masked name={name}>
                <Difference {...compared} />
              </Masked>
            ) : (
              <p class="version-difference quiet">{words.noDifference(omitted.Version)}</p>
            )}
            {found.length < 2 ? null : (
              <PurgeButton
                target={{ key: name, recurse: false }}
                extent={words.purgeKey(found.length - 1)}
                disabledReason={disabledReason}
              />
            )}
          </>
        );
      }}
    </Loaded>
  );
}

function isRestorable({ Deleted, ValueOmitted }: KvVersion): boolean {
  return !Deleted && !ValueOmitted;
}

type TableProps = HistoryProps & { readonly versions: readonly KvVersion[]; readonly compared: Compared };

function VersionTable(props: TableProps): JSX.Element {
  const words = useText(text);
  return (
    <div class="version-box">
      <table class="kv-table version-table" aria-label={words.versions}>
        <thead>
          <tr>
            {(["from", "to", "version", "change", "when", "who", "size"] as const).map((column) => (
              <th key={column} scope="col">
                {words[column]}
              </th>
            ))}
            <th scope="col">
              <span class="sr-only">{words.actions}</span>
            </th>
          </tr>
        </thead>
        <tbody>
          {props.versions.map((version, at) => (
            <VersionRow key={version.Version} {...props} version={version} at={at} />
          ))}
        </tbody>
      </table>
    </div>
  );
}

function VersionRow({
  version,
  at,
  versions,
  compared,
  ...key
}: TableProps & { readonly version: KvVersion; readonly at: number }): JSX.Element {
  const words = useText(text);
  const { router, language } = useUi();
  const { Version, Deleted } = version;
  const before = versions[at + 1];
  const shown = { from: compared.from?.Version.toString(), to: String(compared.to.Version) };
  // The oldest retained write may be a creation or a change.
  const write = before === undefined ? words.first : before.Deleted ? words.created : words.set;

  return (
    <tr class={version === compared.to ? "is-chosen" : undefined}>
      {(["from", "to"] as const).map((side) => (
        <td key={side}>
          <label>
            <input
              type="radio"
              name={side}
              aria-label={side === "from" ? words.compareFrom(Version) : words.compareTo(Version)}
              checked={version === compared[side]}
              onChange={() => router.setQuery({ ...shown, [side]: String(Version) })}
            />
          </label>
        </td>
      ))}
      <th scope="row">
        <button
          type="button"
          class="quiet-button mono"
          title={words.showChange}
          onClick={() => router.setQuery({ from: undefined, to: String(Version) })}
        >
          {Version}
        </button>
      </th>
      <td class={Deleted ? "error" : "operation"}>
        {version.Operation === "set" ? write : <Operation name={version.Operation} />}
      </td>
      <WhenAndWho change={version} />
      <td>{isRestorable(version) ? renderSize(version.Size, language.value) : ""}</td>
      <td>
        {at === 0 ? <span class="tag">{words.current}</span> : null}
        {version.ValueOmitted ? <span class="not-kept">{words.notKept}</span> : null}
        {at === 0 || !isRestorable(version) ? null : (
          <RestoreButton
            target={{ key: key.name, version: Version }}
            label={words.restoreVersion(Version)}
            disabledReason={key.disabledReason}
          />
        )}
      </td>
    </tr>
  );
}

function Difference({ from, to }: Compared): JSX.Element {
  const words = useText(text);
  const wanted = from === undefined ? [to] : [to, from];
  const values = useLive(
    versionValues(
      to.Key,
      wanted.map(({ Version }) => Version),
    ),
  );
  const titleOf = ({ Version, Deleted }: KvVersion): string =>
    words.versionTitle(Version) + (Deleted ? ` · ${words.delete}` : "");

  return (
    <div class="version-difference">
      <Loaded live={values}>
        {(found) =>
          found.includes(undefined) ? (
            <p class="panel quiet">{words.notRetained}</p>
          ) : (
            <ValueComparison
              titles={[from === undefined ? words.nothingBefore : titleOf(from), titleOf(to)]}
              left={found[1]?.Value}
              right={found[0]?.Value}
            />
          )
        }
      </Loaded>
      {from === undefined || from.Deleted || to.Deleted || from.Flags === to.Flags ? null : (
        <p class="mono">{`Flags: ${from.Flags} → ${to.Flags}`}</p>
      )}
    </div>
  );
}
