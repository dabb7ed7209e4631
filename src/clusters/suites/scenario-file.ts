/** Reads scenarios (YAML 1.2, which includes JSON) and saved runs. An error is one sentence with file, line and value. */
import { stringify } from 'yaml';
import { parseJson } from '../../base/core/index.ts';
import { type DocumentKind, placeInText, readDocument, textOf } from '../../base/node/yaml-document.ts';
import { parseReplay, type ReplayFile } from '../../simulator/index.ts';
import { parseScenario, type Scenario } from '../../verdicts/scenario/index.ts';

const scenarioDocument: DocumentKind = { code: 'LC_SCENARIO', name: 'scenario' };

/** Throws LC_FILE and the errors of readScenario. */
export async function readScenarioFile(path: string): Promise<Scenario> {
  return readScenario(await textOf(path, scenarioDocument), path);
}

/**
 * Reads a run saved by `simulate --save`, or returns null for any other file. Throws LC_FILE and the errors of
 * parseReplay.
 */
export async function readReplayFile(path: string): Promise<ReplayFile | null> {
  const value = parseJson(await textOf(path, scenarioDocument));
  return typeof value === 'object' && value !== null && 'replay' in value ? parseReplay(value, path) : null;
}

/**
 * `source` is the first word of every error message. Throws LC_SCENARIO (also for text that is not YAML),
 * LC_SCENARIO_NODE and LC_SCENARIO_OVERLAP.
 */
export const readScenario = (text: string, source: string): Scenario => readDocument(text, source, scenarioDocument, parseScenario);

/** Writes a scenario as a file that `readScenario` can read. Nodes that have only a name are written as names. */
export function scenarioYaml({ nodes, ...scenario }: Scenario): string {
  const plain = nodes.every((node) => Object.keys(node).length === 1);
  const { scenario: version, name, about, target, ...rest } = scenario;
  const head = { scenario: version, name, ...(about === undefined ? {} : { about }), target };
  return stringify({ ...head, nodes: plain ? nodes.map((node) => node.name) : nodes, ...rest });
}

/**
 * The position of an error in a scenario that was read earlier: `file:line`, or only the file. `path` comes from the
 * error's data.
 */
export async function placeInScenarioFile(file: string, path: unknown): Promise<string> {
  return typeof path === 'string' ? placeInText(await textOf(file, scenarioDocument), file, path) : file;
}
