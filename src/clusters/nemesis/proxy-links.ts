/**
 * Links through a proxy in userspace. They need no root and work on every platform with sockets. This is the host's
 * side. The data pass through a separate thread (`proxy-thread.ts`), which ends with our process.
 */
import { Worker } from 'node:worker_threads';
import { checkFields, LightconeError, type OptionFields } from '../../base/core/index.ts';
import {
  type Address,
  CONDITION_FIELDS,
  LINK_FIELDS,
  type LinkCondition,
  type Links,
  type LinkTraffic,
  type OpenLink,
} from './contract.ts';
import type { AnswerMessage, OrderAnswer, OrderMessage, ProxyOrder, ProxyStart } from './proxy-orders.ts';
import { siblingModule } from './sibling-module.ts';

/** Finds the processes that connect to `*` listeners; `managedProcesses` provides it. */
export interface SocketOwners {
  owners(): ReadonlyMap<number, string>;
  onChange(listener: () => void): void;
}

export interface ProxyOptions {
  /** The seed for delays and losses. */
  readonly seed?: number;
  readonly processes?: SocketOwners;
}

const PROXY_FIELDS: OptionFields<ProxyOptions> = { seed: 'refuse', processes: 'refuse' };

export interface ProxyLinks extends Links {
  /** The traffic so far. It shows whether a system uses its links. */
  traffic(): Promise<readonly LinkTraffic[]>;
}

/** The time in which the thread ends by itself after it has closed everything. */
const ENDS_MS = 1000;

interface Waiting {
  readonly resolve: (answer: OrderAnswer) => void;
  readonly reject: (error: Error) => void;
}

class ThreadLinks implements ProxyLinks {
  readonly #worker: Worker;
  readonly #ends: Promise<void>;
  readonly #waiting = new Map<number, Waiting>();
  #nextId = 0;
  #closing: Promise<void> | null = null;
  #broken: Error | null = null;

  constructor({ seed = 1, processes }: ProxyOptions) {
    this.#worker = new Worker(siblingModule('proxy-thread'), {
      workerData: { seed } satisfies ProxyStart,
      execArgv: [],
      name: 'lightcone-links',
    });
    this.#worker.on('message', (message: AnswerMessage) => this.#answered(message));
    this.#worker.on('error', (error) => this.#ended(error));
    this.#ends = new Promise((resolve) => this.#worker.once('exit', () => resolve()));
    this.#worker.on('exit', () => this.#ended(new LightconeError('LC_ENVIRONMENT', 'the links are closed')));
    this.#worker.unref();
    if (processes !== undefined) {
      const tell = (): void => {
        if (this.#closing === null) this.#order({ do: 'owners', owners: [...processes.owners()] }).catch(() => {});
      };
      processes.onChange(tell);
      tell();
    }
  }

  async open(link: OpenLink): Promise<Address> {
    checkFields('open', link, LINK_FIELDS);
    const { from, to, target, service, protocol, patienceMs } = link;
    const plain: OpenLink = {
      from,
      to,
      target: { host: target.host, port: target.port },
      ...(service === undefined ? {} : { service }),
      ...(protocol === undefined ? {} : { protocol }),
      ...(patienceMs === undefined ? {} : { patienceMs }),
    };
    return (await this.#order({ do: 'open', link: plain })) as Address;
  }

  async set(from: string, to: string, condition: LinkCondition): Promise<void> {
    checkFields('set', condition, CONDITION_FIELDS);
    await this.#order({ do: 'set', from, to, condition });
  }

  async reset(one: string, other: string): Promise<number> {
    return (await this.#order({ do: 'reset', one, other })) as number;
  }

  async heal(): Promise<void> {
    await this.#order({ do: 'heal' });
  }

  async probe(from: string, to: string, timeoutMs: number): Promise<boolean> {
    return (await this.#order({ do: 'probe', from, to, timeoutMs })) as boolean;
  }

  async traffic(): Promise<readonly LinkTraffic[]> {
    return (await this.#order({ do: 'traffic' })) as readonly LinkTraffic[];
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    if (this.#broken === null) await this.#order({ do: 'close' });
    if (await this.#endsInTime()) return;
    // Under heavy load one in some hundred threads neither ends nor tells that it was terminated (Node.js 24.21; why is not
    // known). Its links are closed: nobody is to wait for it.
    void this.#worker.terminate();
    await this.#endsInTime();
  }

  #endsInTime(): Promise<boolean> {
    return new Promise((resolve) => {
      const late = setTimeout(resolve, ENDS_MS, false);
      void this.#ends.then(() => {
        clearTimeout(late);
        resolve(true);
      });
    });
  }

  /** The thread keeps our process alive only while it carries out an order. */
  #order(order: ProxyOrder): Promise<OrderAnswer> {
    if (this.#broken !== null) return Promise.reject(this.#broken);
    const id = this.#nextId++;
    return new Promise((resolve, reject) => {
      if (this.#waiting.size === 0) this.#worker.ref();
      this.#waiting.set(id, { resolve, reject });
      this.#worker.postMessage({ id, order } satisfies OrderMessage);
    });
  }

  #answered(message: AnswerMessage): void {
    const waiting = this.#waiting.get(message.id);
    this.#waiting.delete(message.id);
    if (this.#waiting.size === 0) this.#worker.unref();
    if ('answer' in message) waiting?.resolve(message.answer);
    else waiting?.reject(new LightconeError('LC_ENVIRONMENT', `a link cannot be opened: ${message.error}`, { code: message.code }));
  }

  #ended(error: Error): void {
    this.#broken ??= error;
    for (const { reject } of this.#waiting.values()) reject(this.#broken);
    this.#waiting.clear();
  }
}

/** Creates links with a proxy of their own. Close them when the run is over. If our process dies, they close too. */
export async function proxyLinks(options: ProxyOptions = {}): Promise<ProxyLinks> {
  checkFields('proxyLinks', options, PROXY_FIELDS);
  const links = new ThreadLinks(options);
  await links.heal();
  return links;
}
