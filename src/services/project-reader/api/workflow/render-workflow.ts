/** Writes a workflow as the `state`, `prepare` and `operations` of a definition. */
import { DEFINITIONS } from './functions.ts';
import { escapeUnprintable, type Place, quote, render, renderCall, renderPath, renderPattern, use } from './render-code.ts';
import { type Capture, type Fixture, MADE_UP_PASSWORD, MAIL_WAIT_MS, type Operation, type Step, type Workflow } from './workflow.ts';

export interface RenderedWorkflow {
  /** The names to import from `lightcone/programs`, beside `defineProgram`. */
  readonly imports: readonly string[];
  /** The declarations that go above the definition. Empty, or it ends with a line break. */
  readonly helpers: string;
  /** The fields of the definition, indented by two spaces. It ends with a comma and a line break. */
  readonly fields: string;
}

/** Fixtures are numbered from here, above the rounds and ids of operations. */
const FIRST_NUMBER = 9000;
const CONTEXT = ['url', 'state', 'mail', 'sql', 'mongodb', 'round', 'id'];
const NEEDS: { readonly [name: string]: readonly string[] } = { read: ['ok'], graphql: ['read', 'ok'], findInMail: ['sleep'] };

const indent = (lines: readonly string[]): string[] => lines.map((line) => `  ${line}`);

function renderContext(used: ReadonlySet<string>): string {
  const names = CONTEXT.filter((name) => used.has(name));
  return names.length === 0 ? '{}' : `{ ${names.join(', ')} }`;
}

function renderSelection({ path, where }: Extract<Capture, { from: 'body' }>, place: Place): string {
  return (
    renderPath(path) + (where === undefined ? '' : `.find((item) => item${renderPath([where.key])} === ${render(where.value, place)})`)
  );
}

function renderCapture(capture: Capture, response: string, place: Place): string {
  const into = render(capture.into, place);
  if (capture.from === 'body') return `${into} = (await ${response}.json())${renderSelection(capture, place)};`;
  const text = capture.from === 'page' ? `await ${response}.text()` : `${response}.headers.get(${quote(capture.name)})`;
  return `${into} = decodeURIComponent(${renderPattern(capture.pattern)}.exec(${text})[1]);`;
}

function renderCallStep({ call, captures }: Extract<Step, { kind: 'call' }>, place: Place): string[] {
  const request = renderCall(call, place);
  const [first] = captures;
  if (first === undefined) return [`await ${use(place, call.isGraphql ? 'graphql' : 'ok')}(${request});`];
  if (captures.length === 1 && first.from === 'body') {
    const answer = `await ${use(place, call.isGraphql ? 'graphql' : 'read')}(${request})`;
    const selection = renderSelection(first, { ...place, actor: call.actor });
    return [`${render(first.into, place)} = ${selection === '' ? answer : `(${answer})${selection}`};`];
  }
  const lines = [
    `const response = await ${use(place, 'ok')}(${request});`,
    ...captures.map((one) => renderCapture(one, 'response', place)),
  ];
  return ['{', ...indent(lines), '}'];
}

class Renderer {
  readonly #workflow: Workflow;
  readonly #pairs: ReadonlySet<string>;
  /** What each function of the generated file uses. */
  readonly #uses: Set<string>[] = [];
  readonly #routines = new Map<'register' | 'logIn', { readonly code: string; readonly used: ReadonlySet<string> }>();

  constructor(workflow: Workflow) {
    this.#workflow = workflow;
    this.#pairs = new Set(workflow.fixtures.filter(({ isPair }) => isPair).map(({ name }) => name));
  }

  #createPlace(round: string, id: string, copy: string): Place {
    const used = new Set<string>();
    this.#uses.push(used);
    return { variables: { round, id }, copy, pairs: this.#pairs, actor: null, used };
  }

  /** Defines the routine at its first use. Returns the context that it needs as its first argument. */
  #useRoutine(name: 'register' | 'logIn', caller: Place): string {
    let routine = this.#routines.get(name);
    if (routine === undefined) {
      const place = this.#createPlace('number', 'number', '1');
      const steps = this.#workflow.routines[name].flatMap((step) => this.#renderStep(step, place));
      const lines = name === 'register' ? [`const ${steps[0]}`, ...steps.slice(1), 'return account;'] : steps;
      const head = `async function ${name}(${renderContext(place.used)}, ${name === 'register' ? 'number' : 'account'}) {`;
      routine = { code: [head, ...indent(lines), '}'].join('\n'), used: place.used };
      this.#routines.set(name, routine);
    }
    for (const needed of CONTEXT) if (routine.used.has(needed)) use(caller, needed);
    return renderContext(routine.used);
  }

  #renderStep(step: Step, place: Place): string[] {
    switch (step.kind) {
      case 'call':
        return renderCallStep(step, place);
      case 'set':
        return [`${render(step.into, place)} = ${render(step.value, place)};`];
      case 'client':
        return [`${render(step.account, place)}.client = ${use(place, 'createClient')}();`];
      case 'header':
        return [`${render(step.account, place)}.client.headers${renderPath([step.name])} = ${render(step.value, place)};`];
      case 'mail': {
        const values = [use(place, 'mail'), render(step.to, place), renderPattern(step.pattern)];
        return [`${render(step.into, place)} = await ${use(place, 'findInMail')}(${values.join(', ')});`];
      }
      case 'sql': {
        const values = step.values.length === 0 ? '' : `, ${render({ kind: 'list', items: step.values }, place)}`;
        const query = `await ${use(place, 'sql')}(${quote(step.text)}${values})`;
        return [step.into === undefined ? `${query};` : `${render(step.into, place)} = (${query})[0];`];
      }
      case 'mongodb':
        return [`await ${use(place, 'mongodb')}(${render(step.command, place)});`];
      case 'sleep':
        return [`await ${use(place, 'sleep')}(${step.ms}); // The service limits the rate of requests.`];
      case 'register':
        return [`${render(step.account, place)} = await register(${this.#useRoutine('register', place)}, ${place.variables.round});`];
      case 'logIn':
        return [`await logIn(${this.#useRoutine('logIn', place)}, ${render(step.account, place)});`];
    }
  }

  #renderPrepare(fixtures: readonly Fixture[]): string[] {
    const shared = this.#createPlace('', '', '');
    const lines = fixtures.flatMap(({ steps, isPair }, index) => {
      const first = FIRST_NUMBER + 2 * index;
      const number = isPair ? `${first} + copy` : String(first);
      const place = { ...shared, variables: { round: number, id: number }, copy: isPair ? 'copy' : '1' };
      const code = steps.flatMap((step) => this.#renderStep(step, place));
      if (!isPair) return code;
      const opening = fixtures[index - 1]?.isPair ? [] : ['for (const copy of [0, 1]) {'];
      return [...opening, ...indent(code), ...(fixtures[index + 1]?.isPair ? [] : ['}'])];
    });
    return [`async prepare(${renderContext(shared.used)}) {`, ...indent(lines), '},'];
  }

  #renderOperation({ name, call, destroys }: Operation): string {
    const place = this.#createPlace('round', 'id', destroys ? '1' : 'round % 2');
    const request = renderCall(call, place);
    const code = call.isGraphql ? `${use(place, 'graphql')}(${request})` : request;
    return `${/^[a-z]\w*$/i.test(name) ? name : quote(name)}: (${renderContext(place.used)}) => ${code},`;
  }

  render(): RenderedWorkflow {
    const { fixtures, operations, omitted } = this.#workflow;
    const pairs = [...this.#pairs].map((name) => `${name}: []`).join(', ');
    const state = [
      ...(pairs === ''
        ? []
        : ['// Each list gets two copies. Operations that destroy aim at the second, and the others alternate by round.']),
      `state: () => (${pairs === '' ? '{}' : `{ ${pairs} }`}),`,
    ];
    const lines = [
      ...(fixtures.length === 0 ? [] : [...state, ...this.#renderPrepare(fixtures)]),
      'operations: {',
      ...indent(operations.map((operation) => this.#renderOperation(operation))),
      ...indent(omitted.flatMap((one) => [`// ${escapeUnprintable(one.reason)}`, `// ${this.#renderOperation(one)}`])),
      '},',
    ];
    const used = new Set(this.#uses.flatMap((names) => [...names].flatMap((name) => [name, ...(NEEDS[name] ?? [])])));
    const definitions = Object.entries(DEFINITIONS).flatMap(([name, code]) => (used.has(name) ? code : []));
    const helpers = [
      ...(used.has('password') ? [`const password = ${quote(MADE_UP_PASSWORD)};`] : []),
      ...(used.has('shell') ? ['// Within the simulation, process.env is that of a simulated client.\nconst shell = process.env;'] : []),
      ...definitions.map((code) => code.replace('MAIL_WAIT_MS', String(MAIL_WAIT_MS))),
      ...[...this.#routines.values()].map(({ code }) => code),
    ];
    return {
      imports: used.has('createClient') ? ['createClient'] : [],
      helpers: helpers.length === 0 ? '' : `${helpers.join('\n\n')}\n`,
      fields: `${indent(lines).join('\n')}\n`,
    };
  }
}

export const renderWorkflow = (workflow: Workflow): RenderedWorkflow => new Renderer(workflow).render();
