/** What a step works with: the journal, the files, waiting, a person, and host commands. */
import { existsSync, readdirSync } from 'node:fs';
import { LightconeError } from '../../base/core/index.ts';
import { shellWord } from '../../verdicts/report/index.ts';
import { adviseInherit, type HostAction, type HostCommands, hostAndPort, withheldFrom, withValues } from './host-commands.ts';
import { runDetached } from './host-process.ts';
import { poll } from './poll.ts';
import type { RecoveryFolder } from './recovery-folder.ts';
import { fileNameOf } from './saved-files.ts';
import { refusal } from './situation.ts';
import type { Check, SavedCopy, SavedWrites, StepContext } from './step.ts';

/** How long a server may make no progress, unless the user says otherwise. */
const STALLED_MS = 120_000;
/** A host command shows no progress, so it gets at least this long. */
const MIN_COMMAND_MS = 10_000;

/** Names from a server must not control a terminal. */
export const printable = (text: string): string =>
  text.replace(/[\p{Cc}\p{Bidi_Control}]/gu, (sign) => `\\u${sign.charCodeAt(0).toString(16).padStart(4, '0')}`);

export const commandText = (words: readonly string[]): string =>
  words.map((word) => (word.startsWith('\0') ? word.slice(1) : shellWord(word))).join(' ');

export interface Surroundings {
  readonly hosts: HostCommands;
  /** How long to wait for a person, a host command, or a server that makes no progress. */
  readonly waitMs?: number | undefined;
  /** A person states that a full copy of each loser exists elsewhere. */
  readonly hasCopy?: boolean;
  readonly signal: AbortSignal;
  print(text: string): void;
  progress(text: string): void;
}

const failuresKey = (node: string, action: HostAction): string => `failures of ${action} ${node}`;

export class JournalledContext implements StepContext {
  readonly files: RecoveryFolder['files'];
  readonly signal: AbortSignal;
  /** What the step has reported as saved. The executor records it with the digests of the files. */
  readonly saved: SavedWrites[] = [];
  readonly copies: SavedCopy[] = [];
  #isVerified = false;
  #lastActivityMs = 0;
  readonly #journal: RecoveryFolder['journal'];
  readonly #surroundings: Surroundings;
  readonly #step: string;

  constructor({ files, journal }: RecoveryFolder, surroundings: Surroundings, step: string) {
    this.files = files;
    this.signal = surroundings.signal;
    this.#journal = journal;
    this.#surroundings = surroundings;
    this.#step = step;
  }

  remember(key: string, value: unknown): void {
    this.#journal.append({ type: 'fact', key, value });
  }

  recall<T>(key: string): T | undefined {
    return this.#journal.recall<T>(key);
  }

  folderToSave(node: string): string {
    const earlier = this.#journal.saved.filter(({ saved }) => saved.node === node).length;
    const folder = `saved/${fileNameOf(node)}${earlier === 0 ? '' : `-${earlier + 1}`}`;
    this.files.remove(folder);
    return folder;
  }

  reportSaved(saved: SavedWrites): void {
    this.saved.push(saved);
  }

  reportCopy(copy: SavedCopy): void {
    this.copies.push(copy);
  }

  hasRecordedCopy(node: string): boolean {
    return this.#journal.copies.some(({ copy }) => copy.node === node);
  }

  async verifySaved(): Promise<void> {
    if (this.#isVerified) return;
    const hasCopy = this.#surroundings.hasCopy === true;
    for (const { type, digests } of this.#journal.kept) {
      if (type === 'copied' && hasCopy) continue;
      const changed = await this.files.firstChanged(digests, (path) => this.progress(`verifying ${path}`));
      if (changed !== null)
        throw refusal(`${changed} is missing or has changed, so nothing more is discarded: put it back, or use --undo and start again`);
    }
    this.#isVerified = true;
  }

  say(text: string): void {
    this.#surroundings.print(`   ${printable(text)}`);
    this.#journal.append({ type: 'said', step: this.#step, text });
  }

  checkInterruption(): void {
    if (this.signal.aborted)
      throw new LightconeError('LC_INTERRUPTED', `interrupted in the step "${this.#step}": the same command resumes`);
  }

  progress(text: string): void {
    this.checkInterruption();
    this.#lastActivityMs = performance.now();
    this.#surroundings.progress(printable(text));
  }

  until(what: string, check: Check): Promise<void> {
    return this.#poll(what, check, this.#surroundings.waitMs ?? STALLED_MS);
  }

  async askOperator(request: string, commands: readonly (readonly string[])[], check: Check, fallback?: string | null): Promise<void> {
    this.say(`Waiting for you. ${request}:`);
    for (const words of commands) this.say(`  $ ${commandText(words)}`);
    if (fallback != null) this.say(fallback);
    await this.#poll('the commands above have been run', check, this.#surroundings.waitMs ?? Number.POSITIVE_INFINITY);
  }

  hasHostCommand(node: string, action: HostAction): boolean {
    return this.#surroundings.hosts[node]?.[action] !== undefined;
  }

  async runHostCommand(node: string, action: HostAction, values: { readonly [name: string]: string } = {}): Promise<void> {
    const { host: keepHost, port: keepPort } = hostAndPort(this.#journal.plan?.keep ?? '');
    const commands = this.#surroundings.hosts[node] ?? {};
    const environment = { ...process.env, ...Object.fromEntries(withheldFrom(commands, action).map((name) => [name, undefined])) };
    const words = withValues(commands[action] ?? [], { ...hostAndPort(node), keepHost, keepPort, ...values });
    const failures = this.recall<number>(failuresKey(node, action)) ?? 0;
    // A step that runs again after it had ended, or under a new plan, needs its commands again.
    const rounds = this.#journal.records.filter(({ type }) => type === 'plan' || type === 'outdated' || type === 'withdrawn').length;
    const base = this.files.path(`commands/${fileNameOf(node)}-${action}-${rounds + failures}`);
    // The arguments are not shown, because they may hold a password.
    this.say(`Running the command \`${action}\` of ${node}.`);
    const deadlineMs = performance.now() + Math.max(MIN_COMMAND_MS, this.#surroundings.waitMs ?? Number.POSITIVE_INFINITY);
    const result = await runDetached(words, base, environment, () => {
      this.progress(`the command \`${action}\` of ${node} is running`);
      if (performance.now() > deadlineMs)
        throw new LightconeError(
          'LC_TIMEOUT',
          `gave up waiting for the command \`${action}\` of ${node}, which keeps running: read ${base}.log, and run the same command again to wait longer`,
        );
    });
    if (result === 0) return;
    this.forgetHostCommand(node, action);
    const outcome = typeof result === 'number' ? `exit code ${result}` : result;
    const [advice] = action === 'start' ? [] : adviseInherit(this.#surroundings.hosts, [node]);
    throw new LightconeError(
      'LC_ENVIRONMENT',
      `the command \`${action}\` of ${node} failed (${outcome}): read ${base}.log, correct it, and run the same command again${advice === undefined ? '' : `; ${advice}`}`,
      { hostCommand: action },
    );
  }

  hasStartedHostCommand(node: string, action: HostAction): boolean {
    const folder = this.files.path('commands');
    const isStatus = (name: string): boolean => name.startsWith(`${fileNameOf(node)}-${action}-`) && name.endsWith('.status');
    return existsSync(folder) && readdirSync(folder).some(isStatus);
  }

  forgetHostCommand(node: string, action: HostAction): void {
    this.remember(failuresKey(node, action), (this.recall<number>(failuresKey(node, action)) ?? 0) + 1);
  }

  #poll(what: string, check: Check, timeoutMs: number): Promise<void> {
    return poll(what, check, { timeoutMs, report: (text) => this.progress(text), lastActivityMs: () => this.#lastActivityMs });
  }
}
