/** Effective rules of a token, and a form to test a permission. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { explainAcl, resources, type AclExplanation, type AclVerdict } from "../../../client/acl/explain.ts";
import type { AclPolicy, AclRole, ExpandedAclToken } from "../../../client/acl/rows.ts";
import { templateLabel, templateLabelOf } from "../../../client/acl/templates.ts";
import { CommandLine } from "../../parts/command-line.tsx";
import { ErrorMessage } from "../../parts/error-message.tsx";
import { StatusBadge } from "../../parts/status-badge.tsx";
import { useText, useUi } from "../../parts/ui.ts";
import { renderNode, renderService } from "../../model/acl/identities.ts";
import { useServerErrorText } from "../../parts/rows/use-disabled-reason.ts";
import { text } from "./token-text.ts";
import { useCheckStyle } from "../../parts/check-list.tsx";
import { text as adviceText } from "../../parts/missing-rule-advice.tsx";

export function TokenPermissions({ token }: { readonly token: ExpandedAclToken }): JSX.Element {
  useCheckStyle();
  const words = useText(text);
  const { ExpandedPolicies: policies = [], ExpandedRoles: roles = [] } = token;
  return (
    <section class="part">
      <h2>{words.may}</h2>
      {policies.length === 0 ? <p>{words.nothing}</p> : null}
      <ul class="checks">
        {policies.map((policy) => (
          <li key={policy.ID + policy.Description}>
            <PolicyRules
              policy={policy}
              identity={identityOf(policy, [token, ...roles])}
              roles={roles.filter((role) => grants(role, policy))}
              isInherited={isInherited(token, policy)}
            />
          </li>
        ))}
      </ul>
      <p class="quiet">{words.standard(token.AgentACLDefaultPolicy)}</p>
      <PermissionTest
        accessor={token.AccessorID}
        version={JSON.stringify({ ...token, ResolvedByAgent: "" })}
      />
    </section>
  );
}

function grants({ Policies, TemplatedPolicies }: AclRole, policy: AclPolicy): boolean {
  const template = templateLabelOf(policy);
  return (
    Policies.some(({ ID }) => ID === policy.ID) ||
    TemplatedPolicies.some((one) => templateLabel(one) === template)
  );
}

function isInherited(token: ExpandedAclToken, policy: AclPolicy): boolean {
  const { NamespaceDefaultPolicyIDs: policyIds = [], NamespaceDefaultRoleIDs: roleIds = [] } = token;
  const isDefault = (role: AclRole): boolean => roleIds.includes(role.ID) && grants(role, policy);
  return policyIds.includes(policy.ID) || (token.ExpandedRoles ?? []).some(isDefault);
}

/** Returns the identity behind a synthetic policy, or undefined for a regular policy. */
function identityOf(
  { Name, Rules }: AclPolicy,
  owners: readonly Pick<AclRole, "ServiceIdentities" | "NodeIdentities">[],
): string | undefined {
  if (!Name.startsWith("synthetic-policy-")) return undefined;
  const isMeant = (name: string): boolean => Rules.includes(`"${name}"`);
  const found = owners.flatMap(({ ServiceIdentities, NodeIdentities }) => [
    ...ServiceIdentities.filter(({ ServiceName }) => isMeant(ServiceName)).map(renderService),
    ...NodeIdentities.filter(({ NodeName }) => isMeant(NodeName)).map(renderNode),
  ]);
  return found[0] ?? "";
}

function PolicyRules({
  policy,
  identity,
  roles,
  isInherited: inherits,
}: {
  readonly policy: AclPolicy;
  readonly identity: string | undefined;
  readonly roles: readonly AclRole[];
  /** True for a default of the token's namespace. Such a policy is stored in the default namespace. */
  readonly isInherited: boolean;
}): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const { ID, Name, Rules, Datacenters = [] } = policy;
  const { datacenter } = router.address.value;
  const template = templateLabelOf(policy);
  const title = identity === undefined ? Name : words.identity(identity);
  const route = { page: "accessItem", tab: "policies", id: ID } as const;
  const notes = [...roles.map((role) => words.byRole(role.Name)), ...(inherits ? [words.inherited] : [])];

  return (
    <details class="check">
      <summary>
        <span class="check-name">{template === undefined ? title : words.template(template)}</span>
        <span class="quiet">{notes.join(" · ")}</span>
        {Datacenters.length === 0 || Datacenters.includes(datacenter) ? null : (
          <StatusBadge state="unknown" label={words.notHere(datacenter, Datacenters.join(", "))} />
        )}
      </summary>
      <pre class="output" tabIndex={0}>
        {Rules}
      </pre>
      {identity === undefined ? (
        <a href={router.hrefIn(datacenter, route, inherits ? "" : undefined)}>{words.open}</a>
      ) : null}
    </details>
  );
}

/** Asks the agent for the matching or missing rule. `version` changes with the token's rules. */
function PermissionTest({
  accessor,
  version,
}: {
  readonly accessor: string;
  readonly version: string;
}): JSX.Element {
  const words = useText(text);
  const { live } = useUi();
  const serverErrorText = useServerErrorText();
  const [right, setRight] = useState("key:write");
  const [name, setName] = useState("");
  const [answer, setAnswer] = useState<{
    readonly question: string;
    readonly response: AclExplanation | string;
  }>();

  // A verdict holds only for the question and the rules that it was given for.
  const question = JSON.stringify([right, name, version]);
  const response = answer?.question === question ? answer.response : "";

  const ask = (): void => {
    const setResponse = (given: AclExplanation | string): void => setAnswer({ question, response: given });
    explainAcl(live.agent, { kind: "right", right, name, isPrefix: false, accessor }).then(
      setResponse,
      (error: unknown) => setResponse(serverErrorText(error)),
    );
  };

  return (
    <form
      class="question"
      onSubmit={(event) => {
        event.preventDefault();
        ask();
      }}
    >
      <div class="toolbar">
        <b>{words.testPermission}</b>
        <select
          aria-label={words.right}
          value={right}
          onChange={({ currentTarget }) => setRight(currentTarget.value)}
        >
          {resources.flatMap((resource) =>
            ["read", "write"].map((access) => <option key={access}>{`${resource}:${access}`}</option>),
          )}
        </select>
        <input
          class="wide"
          aria-label={words.thing}
          placeholder={words.thing}
          value={name}
          autocomplete="off"
          spellcheck={false}
          onInput={({ currentTarget }) => setName(currentTarget.value)}
        />
        <button type="submit">{words.test}</button>
      </div>
      <div aria-live="polite">
        {typeof response === "string" ? <ErrorMessage text={response} /> : <TestResult response={response} />}
      </div>
    </form>
  );
}

function TestResult({ response }: { readonly response: AclExplanation }): JSX.Element {
  const words = useText(text);
  const advice = useText(adviceText);
  const caption =
    { yes: words.yes, no: words.no, partly: words.partly }[response.Allowed] ?? response.Allowed;
  const reasonOf = ({ DecidedBy }: AclVerdict): string =>
    DecidedBy === undefined
      ? words.byDefault(response.DefaultPolicy)
      : words.decides(DecidedBy.Rule, DecidedBy.PolicyName);

  return (
    <>
      {response.Rights.map((verdict) => (
        <div key={verdict.Right}>
          <p>
            <b>{caption}</b> {reasonOf(verdict)}
          </p>
          {verdict.MissingRules === "" ? null : (
            <>
              <p>{verdict.BeyondNamespace ? advice.beyondNamespace : words.needs}</p>
              <CommandLine command={verdict.MissingRules} />
            </>
          )}
        </div>
      ))}
    </>
  );
}
