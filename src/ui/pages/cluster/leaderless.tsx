/** Panel shown while there is no leader: unreachable servers, duration and recovery steps. */
import type { JSX } from "preact";
import { allServers, leaderlessSince } from "../../data/sources/quorum.ts";
import { quorumOf, renderRecoveryPeers } from "../../model/cluster/quorum.ts";
import { Since } from "../../parts/age.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useText } from "../../parts/ui.ts";
import { text } from "./leaderless-text.ts";
import { serverMembers } from "../../data/sources/cluster.ts";
import { CommandLine } from "../../parts/command-line.tsx";
import { usePageStyle } from "../../parts/page-style.ts";
import style from "../../style/cluster.css" with { type: "text" };

/** Omits details that this token may not read. Gossip may still list `unresponsive` servers as alive. */
export function Leaderless({
  unresponsive = [],
}: {
  readonly unresponsive?: readonly string[] | undefined;
}): JSX.Element {
  usePageStyle(style);
  const words = useText(text);
  const { Servers: known, ExternalLog: externalLog = "" } = useLive(allServers).value.value ?? {};
  const there = useLive(serverMembers).value.value?.filter(({ Name }) => !unresponsive.includes(Name));
  const sinceMs = useLive(leaderlessSince).value.value;
  const quorum = known === undefined || there === undefined ? undefined : quorumOf(known, there);

  return (
    <div class="panel leaderless" role="alert">
      <p>
        {words.leaderlessWhat}{" "}
        <span class="quiet">
          <Since at={sinceMs} />
        </span>
      </p>
      <p>
        {words.diagnose} <code>proconsul operator diagnose</code>
      </p>
      {externalLog !== "" ? (
        <p>{words.externalLog(externalLog)}</p>
      ) : quorum === undefined ? null : quorum.missing.length === 0 ? (
        <p>{words.allReachable}</p>
      ) : (
        <>
          <p class="panel-title">
            {words.missing(quorum.missing.join(", "), quorum.neededCount, quorum.voterCount)}
          </p>
          <p>{words.start}</p>
          <details>
            <summary>{words.recoverTitle}</summary>
            <p>{words.recoverCommand}</p>
            <CommandLine command="proconsul operator recover inspect DATA-DIR" />
            <p>{words.recoverByHand}</p>
            <ol class="steps">
              {words.recover.split("\n").map((step) => (
                <li key={step}>{step}</li>
              ))}
            </ol>
            <p>{words.recoverExample}</p>
            <pre class="output" tabIndex={0}>
              {renderRecoveryPeers(known ?? [], there ?? [])}
            </pre>
          </details>
        </>
      )}
    </div>
  );
}
