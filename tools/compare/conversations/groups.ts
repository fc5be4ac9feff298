/** Lists the recorded conversations and the agent setup of each. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { recordings } from "../../recordings.ts";
import { readScenario, type Scenario, type Variables } from "./scenario.ts";

const scenarios = join(recordings, "conversations/scenarios");

/** Additions to a dev agent. */
export interface AgentSetUp {
  /** Extra configuration. */
  readonly config?: Readonly<Record<string, unknown>>;
  /** Token for the player's own requests. */
  readonly token?: string;
  readonly vars?: Variables;
  /** Each scenario needs a fresh agent. */
  readonly alone?: boolean;
  /** `false` if the agent cannot be queried before the scenario starts. */
  readonly open?: boolean;
}

export interface RecordedScenario {
  readonly name: string;
  readonly scenario: Scenario;
  readonly agent: AgentSetUp;
  /** Scenarios with the same key can share an agent. */
  readonly agentKey: string;
}

/** Returns all scenarios, sorted by name. */
export function recordedScenarios(): readonly RecordedScenario[] {
  const groups = readdirSync(scenarios, { withFileTypes: true }).filter((entry) => entry.isDirectory());
  return groups
    .flatMap(({ name }) => scenariosOf(join(scenarios, name)))
    .toSorted((a, b) => (a.name < b.name ? -1 : 1));
}

function scenariosOf(folder: string): readonly RecordedScenario[] {
  const agentFile = join(folder, "_agent.json");
  const shared = existsSync(agentFile) ? (JSON.parse(readFileSync(agentFile, "utf8")) as AgentSetUp) : {};
  return readdirSync(folder)
    .filter((file) => file.endsWith(".json") && !file.startsWith("_"))
    .map((file) => {
      const name = basename(file, ".json");
      const scenario = readScenario(join(folder, file));
      const agent =
        scenario.config === undefined
          ? shared
          : { ...shared, config: { ...shared.config, ...scenario.config } };
      const agentKey = JSON.stringify([agent.config ?? {}, agent.alone === true ? name : ""]);
      return { name, scenario, agent, agentKey };
    });
}
