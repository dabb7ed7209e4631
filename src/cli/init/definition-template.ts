/** The text of the definitions that `init program` writes for a service with its own operations. */

import { stubAnswerOf } from '../../services/definition/index.ts';
import { DEFINITION, type Fields, type RenderedWorkflow } from '../../services/project-reader/index.ts';
import { fieldSource, quote, sourceOf } from './source-text.ts';

export const OPERATIONS = 'lightcone/operations.mjs';

/** The command that runs a definition. */
export type RunVerb = 'simulate' | 'check';

const HEADERS: { readonly [verb in RunVerb]: string } = {
  simulate: 'Lightcone runs these services on simulated networks, under faults',
  check: 'Lightcone runs these commands against temporary databases, and looks for races',
};

const COMMENTS: { readonly [field: string]: string } = {
  servers: "The project's own addresses and names. Any user and password are accepted.",
  copy: 'Your databases and variables, which git ignores. `record --from` renews them.',
  setup: 'These steps run once, and reach only the temporary databases.',
  env: 'These variables come before those of any env file. Keys and passwords are made up.',
};

const FAULTS = `  // Besides the usual faults: runs at the edges of the calendar, and clocks that are wrong.
  faults: [...defaultFaults, 'calendar', 'clock-skew'],
`;

/** For a service without a description or a recording. `route` answers a GET request. */
export const exampleOperations = (route: string | null): RenderedWorkflow => ({
  imports: [],
  helpers: '',
  fields: `  // Register and log in here: async prepare({ url, state }) { ... },
  // Replace this with what your clients do. The operations of one round run at the same time, so \`round\` makes them meet.
  operations: {
    read: ({ url }) => fetch(\`\${url}${route ?? '/'}\`),
    // order: ({ url, round }) => fetch(\`\${url}/orders/\${round}\`, { method: 'POST' }),
  },
`,
});

export function hostsSource(origins: readonly string[], first: readonly string[] = []): string {
  if (origins.length === 0) return '';
  const lines = [...first, ...origins.map((origin) => `${quote(origin)}: () => Response.json(${sourceOf(stubAnswerOf(origin), '    ')})`)];
  return `  // The service calls these hosts. Let each answer as the real one does.\n  hosts: {\n${lines.map((line) => `    ${line},\n`).join('')}  },\n`;
}

const importLine = ({ imports }: RenderedWorkflow): string =>
  `import { ${[...imports, 'defineProgram'].join(', ')} } from 'lightcone/programs';\n`;

function moduleSource(verb: RunVerb, path: string, workflow: RenderedWorkflow, fields: string, imports = ''): string {
  return `/** ${HEADERS[verb]}: npx lightcone ${verb} ./${path} */
${importLine(workflow)}${imports}
${workflow.helpers === '' ? '' : `${workflow.helpers}\n`}export default defineProgram({
${fields}
${workflow.fields}});
`;
}

function fieldsSource(fields: Fields): string {
  const lines = Object.entries(fields).flatMap(([name, value]) => [
    ...(COMMENTS[name] === undefined ? [] : [`// ${COMMENTS[name]}`]),
    `${fieldSource(name, value, '  ')},`,
  ]);
  return lines.map((line) => `  ${line}\n`).join('');
}

export function definitionSource(verb: RunVerb, fields: Fields, origins: readonly string[], workflow: RenderedWorkflow): string {
  const text = fieldsSource(fields) + hostsSource(origins);
  if (verb === 'check') return moduleSource(verb, DEFINITION, workflow, text);
  return moduleSource(verb, DEFINITION, { ...workflow, imports: [...workflow.imports, 'defaultFaults'] }, text + FAULTS);
}

/** The source of a field with a repair on top. `own` is the user's value, and `path` is the expression for its parent. */
function changeSource(name: string, change: unknown, own: unknown, path: string): string {
  if (own === undefined || typeof change !== 'object' || Array.isArray(change)) return fieldSource(name, change, '  ');
  const [key, value] = /^[a-z]\w*$/i.test(name) ? [name, `${path}.${name}`] : [quote(name), `${path}[${quote(name)}]`];
  const inner = Object.entries(change as Fields)
    .map(([field, item]) => changeSource(field, item, Object(own)[field], value))
    .join(', ');
  return typeof own === 'function' ? `${key}: (...args) => ({ ...${value}(...args), ${inner} })` : `${key}: { ...${value}, ${inner} }`;
}

/** The lines that apply the repairs of a trial to the user's own fields. */
export const changesSource = (changes: Fields, own: Fields): string =>
  Object.entries(changes)
    .map(([name, change]) => `  ${changeSource(name, change, own[name], 'program')},\n`)
    .join('');

/** A definition that takes all but the operations from the user's own. */
export function operationsSource(verb: RunVerb, origins: readonly string[], workflow: RenderedWorkflow, changes = ''): string {
  const imports = `import program from ${quote('./program.mjs')};\n\nconst { prepare, operations, check, recording, ...deployment } = program;\n`;
  return moduleSource(verb, OPERATIONS, workflow, `  ...deployment,\n${changes}${hostsSource(origins, ['...program.hosts'])}`, imports);
}

/** A module with the generated code alone, which can be loaded before any file is written. */
export const workflowModuleUrl = (workflow: RenderedWorkflow): string =>
  `data:text/javascript,${encodeURIComponent(`${importLine(workflow)}${workflow.helpers}export default {\n${workflow.fields}};`)}`;
