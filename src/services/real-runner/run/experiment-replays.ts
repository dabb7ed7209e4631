/** What real processes provide for a replay of the whole recording. */
import { relative } from 'node:path';
import type { OperationCall, Stage } from '../../experiments/index.ts';
import type { RecordedProgram } from '../../recording/index.ts';
import type { CallOptions, Session } from './session.ts';
import { asLightcone } from './user-code.ts';

/** A request may have to wait for a mail with the link that it opens, and a job may send that mail only once a minute. */
const MAIL_DELAY_MS = 75_000;

export class ExperimentReplays implements NonNullable<Stage['replays']> {
  readonly #session: Session;
  #send: ReturnType<RecordedProgram['whole']['begin']> | undefined;
  #disk: number | undefined;

  constructor(session: Session) {
    this.#session = session;
  }

  /** Empty for a call that runs an operation. */
  optionsOf({ operation, replays }: OperationCall): Partial<CallOptions> {
    if (replays === undefined) return {};
    const { program, test, waiting } = this.#session;
    const sleep = (ms: number): Promise<unknown> => asLightcone(() => waiting.pause(ms));
    this.#send ??= program.recording?.program?.whole.begin({ mail: test.mail.mailbox, calls: () => test.mail.calls, sleep });
    return { delayMs: MAIL_DELAY_MS, send: (url) => this.#send?.(operation, replays === 'extra', url) };
  }

  drain(): Promise<void> {
    return this.#session.waiting.drain();
  }

  async restart(): Promise<void> {
    await Promise.all(this.#session.deployment.instances.map((instance) => instance.stop()));
    await this.#session.start();
  }

  /** Without the fence, all instances share the real files. */
  async useDiskOf(instance: number): Promise<readonly string[]> {
    const [{ fileStates, files }, from] = [this.#session.deployment, this.#disk];
    this.#disk = instance;
    const paths = from === instance || files.root === '' ? [] : await fileStates.switchDisk(from, instance);
    const [project = ''] = files.projectFolders;
    return paths.map((path) => (path.startsWith(`${project}/`) ? relative(project, path) : path));
  }
}
