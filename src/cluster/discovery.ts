/**
 * Finds services by name. Each process says what it offers and whether it is healthy, and the group passes that on. Every
 * process answers from what it knows, so an answer may be old, but never older than `staleMs`.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { LightconeError, type Value } from '../core/index.ts';
import { checkedTags, type Membership } from './membership.ts';

export interface Instance {
  /** The address of the service, as its process announced it. */
  readonly at: string;
  /** The member that offers it. */
  readonly member: string;
}

type Offers = { readonly [service: string]: string };

const CHECK_MS = 1000;

const offersIn = (tags: Value): Offers => (tags as { readonly offers?: Offers } | null)?.offers ?? {};

export class Discovery {
  readonly #membership: Membership;
  /** All services of this process, healthy or not. */
  #offers: Offers = {};
  readonly #checks = new Map<string, NodeJS.Timeout>();

  constructor(membership: Membership) {
    this.#membership = membership;
  }

  /** Returns the healthy instances of this service, by address. An instance that is silent for a moment stays in the list. */
  find(service: string): readonly Instance[] {
    return this.#membership.members
      .flatMap(({ address, tags }) => {
        const at = offersIn(tags)[service];
        return typeof at === 'string' ? [{ at, member: address }] : [];
      })
      .sort((a, b) => (a.at < b.at ? -1 : 1));
  }

  /** An instance that has stopped or is unhealthy may be found for this long. */
  get staleMs(): number {
    return this.#membership.staleMs + 2 * CHECK_MS;
  }

  /**
   * Offers a service, or changes its address. `healthy` is called every second. The instance is not listed while the call returns
   * false, fails or takes longer than a second.
   * @throws LC_USAGE if the offers do not fit into the tags
   */
  offer(service: string, at: string, healthy: () => boolean | Promise<boolean> = () => true): void {
    this.#offers = offersIn(checkedTags(this.#tagsWith({ ...this.#offers, [service]: at })));
    const check = async (): Promise<void> => {
      const answer = Promise.resolve().then(healthy);
      const isHealthy = await Promise.race([answer, sleep(CHECK_MS, false, { ref: false })]).catch(() => false);
      try {
        if (this.#checks.get(service) === timer) this.#say(service, isHealthy ? at : undefined);
      } catch (error) {
        if (!(error instanceof LightconeError && error.code === 'LC_CLOSED')) throw error;
        clearInterval(timer);
      }
    };
    const timer = setInterval(() => void check(), CHECK_MS).unref();
    clearInterval(this.#checks.get(service));
    this.#checks.set(service, timer);
    void check();
  }

  #tagsWith(offers: Offers): Value {
    return { ...(this.#membership.tags as object | null), offers };
  }

  #say(service: string, at: string | undefined): void {
    const { [service]: before, ...others } = offersIn(this.#membership.tags);
    if (at !== before) this.#membership.setTags(this.#tagsWith(at === undefined ? others : { ...others, [service]: at }));
  }

  /** Withdraws all offers and stops their health checks. */
  close(): void {
    for (const [service, timer] of this.#checks) {
      clearInterval(timer);
      this.#say(service, undefined);
    }
    this.#checks.clear();
  }
}
