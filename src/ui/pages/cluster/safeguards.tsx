/** The agent's security findings and the expiry of certificates. */
import type { JSX } from "preact";
import { gauges, meshRoots, securityChecklist } from "../../data/sources/safeguards.ts";
import { certificatesOf, type Certificate } from "../../../client/agent/certificates.ts";
import { useLive } from "../../parts/hooks/use-live.ts";
import { Loaded } from "../../parts/loaded.tsx";
import { StatusBadge } from "../../parts/status-badge.tsx";
import { useText, useUi } from "../../parts/ui.ts";
import { renderSpan } from "../../text/age.ts";
import { languageTags } from "../../text/language.ts";
import { Findings } from "./cards.tsx";
import { text } from "./text.ts";

export function Security(): JSX.Element {
  const words = useText(text);
  return (
    <section>
      <h2>{words.security}</h2>
      <Loaded live={useLive(securityChecklist)}>
        {(points) => {
          // Settings that await a restart are a note, and no check.
          const checks = points.filter(({ Name }) => Name !== "pending");
          const shown = points.filter(({ Name, Open }) => Open || Name === "pending");
          return (
            <>
              <Findings
                none={words.noFindings}
                findings={shown.map(({ Title, Open, Fact, Remedy }) => ({
                  health: Open ? "warning" : "unknown",
                  label: Open ? undefined : words.info,
                  fact: `${Title}: ${Fact}`,
                  remedy: Remedy,
                }))}
              />
              <p class="quiet">{words.passed(checks.filter(({ Open }) => !Open).length, checks.length)}</p>
            </>
          );
        }}
      </Loaded>
    </section>
  );
}

export function Certificates(): JSX.Element {
  const words = useText(text);
  const rootEndMs = useLive(meshRoots).value.value?.Roots.find(({ Active }) => Active)?.NotAfter;
  return (
    <section>
      <h2>{words.certificates}</h2>
      <Loaded live={useLive(gauges)}>
        {(found) => {
          const all = certificatesOf(found, rootEndMs);
          return (
            <ul class="card findings certificates">
              {all.length === 0 ? <li class="quiet">{words.noCertificates}</li> : null}
              {all.map((certificate) => (
                <Expiry key={`${certificate.kind} ${certificate.name}`} {...certificate} nowMs={found.atMs} />
              ))}
            </ul>
          );
        }}
      </Loaded>
    </section>
  );
}

function Expiry({
  kind,
  name,
  endMs,
  isRenewing,
  health,
  nowMs,
}: Certificate & { readonly nowMs: number }): JSX.Element {
  const words = useText(text);
  const language = useUi().language.value;
  return (
    <li>
      <div>
        <p>
          {words[kind]} {name}
        </p>
        <p class="quiet">
          {new Date(endMs).toLocaleDateString(languageTags[language], { dateStyle: "medium" })}
          {isRenewing ? ` · ${words.renewing}` : ""}
        </p>
      </div>
      <StatusBadge
        state={health}
        label={endMs <= nowMs ? words.expired : words.expires(renderSpan(endMs - nowMs, language))}
      />
    </li>
  );
}
